---
argument_specs:
  main:
    short_description: Install clusterd and form a cluster
    description:
      - Installs the package, creates the cluster or adds the missing hosts, and adds fence devices and volumes.
      - The hosts must run Debian, and already have their bridges and shared storage.
      - The play must include all hosts of the group, so do not use C(serial) or C(--limit).
      - The role never removes a node. It removes a fence device or volume only if that has C(state=absent).
    options:
      clusterd_name:
        description: The cluster's name.
        type: str
        required: true
      clusterd_group:
        description: The inventory group with the cluster's hosts.
        type: str
        default: clusterd
      clusterd_package:
        description: The package to install from the hosts' apt repositories.
        type: str
        default: clusterd
      clusterd_package_file:
        description:
          - A .deb file on the controller to install instead.
          - Hosts that already have clusterd keep their version. To upgrade them, use C(clusterctl update).
        type: str
      clusterd_address:
        description: For a new cluster, its floating IP address.
        type: str
      clusterd_networks:
        description: For a new cluster, the subnets of corosync's links.
        type: list
        elements: str
      clusterd_network_roles:
        description: For a new cluster, networks with their roles, such as C(10.9.0.0/24=migration+storage).
        type: list
        elements: str
      clusterd_force:
        description: Continue even if the validation of the hosts fails.
        type: bool
        default: false
      clusterd_temporary_ssh_key:
        description:
          - Give one host root access to the new hosts during the setup, with a key that is deleted afterwards.
          - Set this to false if root can already log in from host to host.
        type: bool
        default: true
      clusterd_ssh_address:
        description: The address by which the other hosts reach this host. The default is C(ansible_host).
        type: str
      clusterd_witness:
        description: The volume or LUN for the disk witness. A cluster of two hosts needs one.
        type: str
      clusterd_volumes:
        description: Volumes, each with the options of M(clusterd.cluster.volume).
        type: list
        elements: dict
      clusterd_fences:
        description: Fence devices, each with the options of M(clusterd.cluster.fence).
        type: list
        elements: dict
