---
- name: Create the cluster, or add the missing hosts
  vars:
    clusterd_needs_key: "{{ clusterd_temporary_ssh_key and not ansible_check_mode
      and (clusterd_members | rejectattr('configured') | list != [] or hostvars[clusterd_leader].clusterd_rank | int > 0) }}"
    clusterd_key_directory: /run/clusterd-ansible
  block:
    - name: Allow SSH from host to host
      ansible.builtin.include_tasks: ssh_key.yml
      when: clusterd_needs_key | bool

    - name: Run the setup
      clusterd.cluster.cluster:
        name: "{{ clusterd_name }}"
        nodes: "{{ clusterd_members }}"
        networks: "{{ clusterd_networks }}"
        roles: "{{ clusterd_network_roles }}"
        address: "{{ clusterd_address or omit }}"
        force: "{{ clusterd_force }}"
        ssh_config: "{{ clusterd_key_directory ~ '/config' if clusterd_needs_key | bool else omit }}"
      when: inventory_hostname == clusterd_leader

  always:
    - name: Revoke the temporary SSH key
      ansible.builtin.lineinfile:
        path: /root/.ssh/authorized_keys
        regexp: " clusterd-ansible$"
        state: absent

    - name: Delete the temporary SSH key
      ansible.builtin.file:
        path: "{{ clusterd_key_directory }}"
        state: absent
