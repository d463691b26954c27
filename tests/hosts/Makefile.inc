EXTRA_DIST += tests/hosts/README.md tests/hosts/customise tests/hosts/disk tests/hosts/hosts tests/hosts/hostslib \
	tests/hosts/identity tests/hosts/image tests/hosts/lun tests/hosts/packages tests/hosts/run \
	tests/hosts/boot-sector.s tests/hosts/t_guests tests/hosts/t_kvm tests/hosts/t_matrix tests/hosts/t_mixed \
	tests/hosts/t_setup tests/hosts/t_storage tests/hosts/t_update tests/hosts/t_upgrade tests/hosts/t_ups \
	tests/hosts/t_warm tests/hosts/t_array \
	tests/hosts/t_apparmor tests/hosts/t_corosync tests/hosts/t_nas tests/hosts/t_vlan tests/hosts/vlan-guest.s tests/hosts/t_watchdog tests/hosts/wire
