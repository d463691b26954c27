<domain type='kvm' xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'><name> a </name><memory>9</memory>
<os><kernel>/srv/k</kernel></os>
<devices><interface type='user'><mac address='52-54-00-aa-bb-01'/></interface></devices>
<qemu:commandline><qemu:arg value='-drive'/><qemu:arg value='file=/a,,b,format=vmdk,readonly=on'/>
<qemu:arg value='-blockdev'/><qemu:arg value='{"driver":"raw","file":{"filename":"\/b"},"read-only":false}'/>
</qemu:commandline></domain>
