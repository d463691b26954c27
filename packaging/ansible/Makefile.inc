# The Ansible collection clusterd.cluster, in a directory that Ansible searches by default.
ansibledir = $(datadir)/ansible/collections/ansible_collections/clusterd/cluster
dist_ansible_DATA = \
	packaging/ansible/README.md \
	packaging/ansible/galaxy.yml

ansiblemetadir = $(ansibledir)/meta
dist_ansiblemeta_DATA = packaging/ansible/meta/runtime.yml

ansibledocfragmentsdir = $(ansibledir)/plugins/doc_fragments
dist_ansibledocfragments_DATA = packaging/ansible/plugins/doc_fragments/common.py

ansibleinventorydir = $(ansibledir)/plugins/inventory
dist_ansibleinventory_DATA = packaging/ansible/plugins/inventory/clusterd.py

ansiblemoduleutilsdir = $(ansibledir)/plugins/module_utils
dist_ansiblemoduleutils_DATA = \
	packaging/ansible/plugins/module_utils/clusterctl.py \
	packaging/ansible/plugins/module_utils/devices.py \
	packaging/ansible/plugins/module_utils/values.py

ansiblemodulesdir = $(ansibledir)/plugins/modules
dist_ansiblemodules_DATA = \
	packaging/ansible/plugins/modules/cluster.py \
	packaging/ansible/plugins/modules/cluster_info.py \
	packaging/ansible/plugins/modules/config.py \
	packaging/ansible/plugins/modules/fence.py \
	packaging/ansible/plugins/modules/node.py \
	packaging/ansible/plugins/modules/vlan.py \
	packaging/ansible/plugins/modules/vm.py \
	packaging/ansible/plugins/modules/volume.py \
	packaging/ansible/plugins/modules/witness.py

ansibleroledefaultsdir = $(ansibledir)/roles/setup/defaults
dist_ansibleroledefaults_DATA = packaging/ansible/roles/setup/defaults/main.yml

ansiblerolemetadir = $(ansibledir)/roles/setup/meta
dist_ansiblerolemeta_DATA = \
	packaging/ansible/roles/setup/meta/argument_specs.yml \
	packaging/ansible/roles/setup/meta/main.yml

ansibleroletasksdir = $(ansibledir)/roles/setup/tasks
dist_ansibleroletasks_DATA = \
	packaging/ansible/roles/setup/tasks/cluster.yml \
	packaging/ansible/roles/setup/tasks/configure.yml \
	packaging/ansible/roles/setup/tasks/main.yml \
	packaging/ansible/roles/setup/tasks/package.yml \
	packaging/ansible/roles/setup/tasks/ssh_key.yml

TESTS += tests/packaging/ansible
EXTRA_DIST += tests/packaging/ansible
