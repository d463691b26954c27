---
# The loop is over the names, because Ansible prints the items, and a device's secrets must not appear.
- name: Add the fence devices
  clusterd.cluster.fence:
    name: "{{ item }}"
    state: "{{ device.state | default(omit) }}"
    agent: "{{ device.agent | default(omit) }}"
    nodes: "{{ device.nodes | default(omit) }}"
    level: "{{ device.level | default(omit) }}"
    parameters: "{{ device.parameters | default(omit) }}"
    secrets: "{{ device.secrets | default(omit) }}"
    test: "{{ device.test | default(omit) }}"
  vars:
    device: "{{ clusterd_fences | selectattr('name', 'eq', item) | first }}"
  loop: "{{ clusterd_fences | map(attribute='name') | list }}"

- name: Add the volumes
  clusterd.cluster.volume:
    name: "{{ item.name }}"
    state: "{{ item.state | default(omit) }}"
    type: "{{ item.type | default(omit) }}"
    source: "{{ item.source | default(omit) }}"
    secret_uuid: "{{ item.secret_uuid | default(omit) }}"
    agents: "{{ item.agents | default(omit) }}"
  loop: "{{ clusterd_volumes }}"
  loop_control:
    label: "{{ item.name }}"

- name: Add the witness
  clusterd.cluster.witness:
    location: "{{ clusterd_witness }}"
  when: clusterd_witness != ''
