---
# A play that saw only a new host would form a second cluster.
- name: Check that the play includes all hosts of the cluster
  ansible.builtin.assert:
    that: groups[clusterd_group] | default([]) | sort == ansible_play_batch | sort
    fail_msg: >-
      The play must run on exactly the hosts of the inventory group '{{ clusterd_group }}',
      and all of them must be reachable.
    quiet: true

- name: Install clusterd and form the cluster
  any_errors_fatal: true
  block:
    - name: Install the package
      ansible.builtin.import_tasks: package.yml

    - name: Find the hosts that already belong to a cluster
      clusterd.cluster.cluster_info:
      register: clusterd_info

    - name: Check that no host belongs to another cluster
      ansible.builtin.assert:
        that: clusterd_info.cluster in [none, clusterd_name]
        fail_msg: This host belongs to cluster '{{ clusterd_info.cluster }}'.
        quiet: true

    - name: Describe this host
      ansible.builtin.set_fact:
        clusterd_member:
          name: "{{ clusterd_info.node }}"
          address: "{{ clusterd_ssh_address | default(ansible_host) | default(inventory_hostname) }}"
          configured: "{{ clusterd_info.cluster is not none }}"
        clusterd_rank: "{{ 0 if clusterd_info.status.cluster.quorate | default(false) else
          1 if clusterd_info.cluster is not none else 2 }}"

    - name: Choose the host that runs clusterctl, preferably one with quorum
      ansible.builtin.set_fact:
        clusterd_leader: "{{ ansible_play_batch | map('extract', hostvars, 'clusterd_rank') | map('int')
          | zip(ansible_play_batch) | sort | first | last }}"
        clusterd_members: "{{ ansible_play_batch | map('extract', hostvars, 'clusterd_member') | list }}"

    - name: Form the cluster
      ansible.builtin.import_tasks: cluster.yml

    # After an `always` section, ansible-core 2.14 ignores any_errors_fatal.
    - name: Stop on all hosts if the setup has failed
      ansible.builtin.assert:
        that: ansible_play_batch | length == clusterd_members | length
        fail_msg: The setup has failed on another host.
        quiet: true

    - name: Configure the cluster
      ansible.builtin.import_tasks: configure.yml
      when: inventory_hostname == clusterd_leader
