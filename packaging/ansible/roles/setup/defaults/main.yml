---
# meta/argument_specs.yml describes the variables.
clusterd_group: clusterd
clusterd_package: clusterd
clusterd_package_file: ""
clusterd_address: ""
clusterd_networks: []
clusterd_network_roles: []
clusterd_force: false
clusterd_temporary_ssh_key: true
clusterd_fences: []
clusterd_volumes: []
clusterd_witness: ""
