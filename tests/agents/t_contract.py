"""The VirtualMachine and SharedVolume resource agents conform to the OCF API and pass ocf-tester. The VM agent rejects
invalid actions, parameters and VM definitions with the right exit code and a reason."""

from hosts import AGENTS, QUICK_STOP, VOLUME, Vm, agent, expect, host, test


@test
def the_vm_and_volume_agents_pass_ocf_tester():
    vm = Vm("g1")
    for name, options in (("VirtualMachine", [f"config={vm.xml}", "grace_ms=200"]),
                          ("SharedVolume", ["name=test", "source=/srv/vol1"])):
        words = [word for option in options for word in ("-o", option)]
        done = host(1).run("ocf-tester", "-n", "test", *words, f"{AGENTS}/{name}", check=False, deadline_s=60)
        expect(done.returncode == 0 and "passed all tests" in done.stdout, done.stdout, done.stderr)


@test
def invalid_actions_and_parameters_fail_with_the_right_ocf_code_and_reason():
    vm = Vm("g1")
    expect(agent(1, "VirtualMachine", "dance").rc == 3)
    for action in ("start", "monitor", "stop", "validate-all"):
        expect(agent(1, "VirtualMachine", action).rc == 6, action)
    vm.fails(1, "start", "'force'", "0 or 1", rc=6, force="perhaps")
    vm.fails(1, "start", "'grace_ms'", rc=6, grace_ms="-3")
    vm.fails(1, "start", "invalid action timeout", rc=6, CRM_meta_timeout="soon")
    vm.fails(1, "monitor", "'uuid'", rc=6, uuid="x")
    # A file that is not here says nothing of the VM: not 7.
    vm.fails(1, "monitor", "mounted", rc=1, config="/nonexistent.xml")
    vm.fails(1, "start", "mounted", rc=5, config="/nonexistent.xml")
    vm.fails(1, "migrate_to", "_target", rc=2)
    vm.fails(1, "migrate_to", "already", rc=2, **vm.move(1, 1))
    vm.fails(2, "migrate_to", "already", rc=2, **vm.move(1, 2))
    vm.fails(1, "migrate_to", "must be node names", rc=2,
             **{**vm.move(1, 2), "CRM_meta_migrate_target": "-oProxyCommand=x"})
    vm.fails(1, "migrate_to", "%s", rc=6, **vm.move(1, 2), migration_uri="qemu+tcp://node2/system")
    vm.fails(1, "save", "'tag'", rc=6, tag="two words")


@test
def validate_all_names_the_error_in_an_invalid_vm_definition():
    vm = Vm("g1")
    text = vm.text()
    path = f"{VOLUME}/g1/bad.xml"

    def bad(old, new, rc, *words):
        changed = text.replace(old, new, 1)
        expect(changed != text, "nothing to replace:", old)
        host(1).file(path).write_text(changed, encoding="utf-8")
        vm.fails(1, "validate-all", *words, rc=rc, config=path)

    vm.ok(1, "validate-all")
    bad("cache='none'", "cache='writeback'", 6, "vda", "writeback", "cache='none'")
    bad("<target dev='vda'", "<shareable/><target dev='vda'", 6, "vda", "shareable")
    bad("disk.raw", "missing.raw", 5, "vda", "missing.raw", "No such file")
    bad("bridge='br0'", "bridge='br77'", 5, "bridge 'br77' does not exist")
    bad("<interface type='bridge'>", "<interface type='network'><source network='lan9'/>", 5, "network 'lan9' does not exist")
    bad("Nehalem", "Pentium99", 6, "CPU model 'Pentium99' is unknown")
    bad("<devices>", "<devices><emulator>/usr/bin/nothing</emulator>", 5, "/usr/bin/nothing")
    bad("</domain>", "", 6, "not well-formed", "line")
    bad("<domain", "<!DOCTYPE domain [<!ENTITY a 'b'>]><domain", 6, "DOCTYPE")
    bad("<uuid>", "<uuid>1", 6, "<uuid>")
    with open(host(1).file(path), "wb") as file:
        file.truncate(100 << 20)
    for action in ("validate-all", "start"):
        vm.fails(1, action, "104857600 bytes", rc=6, config=path)
    host(1).file(path).unlink()


@test
def a_vm_with_libvirt_autostart_or_a_managed_save_is_not_started():
    vm = Vm("g1")
    vm.ok(1, "stop", **QUICK_STOP)
    host(1).run("virsh", "define", vm.xml)
    try:
        host(1).run("virsh", "autostart", vm.name)
        vm.fails(1, "start", "autostart", rc=6)
        host(1).run("virsh", "autostart", "--disable", vm.name)
        host(1).run("virsh", "start", vm.name)
        host(1).run("virsh", "managedsave", vm.name)
        vm.fails(1, "start", "managed save image", rc=6)
        vm.fails(1, "validate-all", "managed save image", rc=6)
    finally:
        host(1).run("virsh", "undefine", "--managed-save", vm.name)
    vm.is_at(1, "absent")
