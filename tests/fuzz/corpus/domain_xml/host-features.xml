<domain type='kvm' xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>
  <name>pin</name>
  <uuid>00000000-0000-4000-8000-000000000001</uuid>
  <memory unit='MiB'>64</memory>
  <memoryBacking><hugepages><page size='2' unit='M' nodeset='0'/></hugepages></memoryBacking>
  <vcpu cpuset='0-9,^4'>1</vcpu>
  <cputune><vcpupin vcpu='0' cpuset='8'/></cputune>
  <numatune><memory nodeset='0-1'/></numatune>
  <sysinfo type='fwcfg'><entry name='opt/a' file='/srv/a.ign'/></sysinfo>
  <os><type arch='x86_64' machine='pc'>hvm</type></os>
  <description> arch=x86_64 machine=pc-i440fx-7.2 cpus=0-1 hugepages=2048/1 </description>
  <qemu:commandline><qemu:arg value='-fw_cfg'/><qemu:arg value='name=opt/b,file=/srv/b,,c'/></qemu:commandline>
</domain>
