---
# The private key exists only in the leader's memory. The host keys come through Ansible's own connections.
- name: Read the SSH host keys
  ansible.builtin.shell: cut -d ' ' -f 1,2 /etc/ssh/ssh_host_*_key.pub
  register: clusterd_host_keys
  changed_when: false

- name: Create a temporary SSH key
  when: inventory_hostname == clusterd_leader
  block:
    - name: Create the key's directory
      ansible.builtin.file:
        path: "{{ clusterd_key_directory }}"
        state: directory
        mode: "0700"

    - name: Generate the key
      ansible.builtin.command:
        argv: [ssh-keygen, -q, -t, ed25519, -N, "", -C, clusterd-ansible, -f, "{{ clusterd_key_directory }}/key"]
        creates: "{{ clusterd_key_directory }}/key"

    - name: Read the public key
      ansible.builtin.slurp:
        src: "{{ clusterd_key_directory }}/key.pub"
      register: clusterd_public_key

    - name: Configure SSH
      ansible.builtin.copy:
        dest: "{{ clusterd_key_directory }}/{{ item.name }}"
        content: "{{ item.content }}"
        mode: "0600"
      loop:
        - name: config
          content: |
            IdentityFile {{ clusterd_key_directory }}/key
            IdentitiesOnly yes
            UserKnownHostsFile {{ clusterd_key_directory }}/known_hosts
            Include /etc/ssh/ssh_config
        - name: known_hosts
          content: |
            {% for host in ansible_play_batch %}
            {% for key in hostvars[host].clusterd_host_keys.stdout_lines %}
            {{ hostvars[host].clusterd_member.address }},{{ hostvars[host].clusterd_member.name }} {{ key }}
            {% endfor %}
            {% endfor %}
      loop_control:
        label: "{{ item.name }}"

- name: Authorize the key
  when: inventory_hostname != clusterd_leader
  block:
    - name: Create root's SSH directory
      ansible.builtin.file:
        path: /root/.ssh
        state: directory
        mode: "0700"

    - name: Add the key
      ansible.builtin.lineinfile:
        path: /root/.ssh/authorized_keys
        regexp: " clusterd-ansible$"
        line: restrict {{ hostvars[clusterd_leader].clusterd_public_key.content | b64decode | trim }}
        create: true
        mode: "0600"
