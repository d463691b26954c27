"""The page builds its forms from the command table, starts them from the cluster's values, and runs exactly the
command that a form shows."""
import pathlib
import random
import re
import shlex
import subprocess
import tempfile

from bridge import PAGE
from simulated import THREE, ready  # noqa: F401 (for run)

VOLUMES = "/var/lib/clusterd/volumes"
TWO_VOLUMES = THREE + "clusterctl volume add vol2 --source /srv/vol2\n"
QCOW2 = THREE + "mkdomain app | sed s/raw/qcow2/ | clusterctl vm add -\n"
REWORD = """Promise.all([import("./commands.js"), import("./field_texts.js")]).then(([{commands}, {FIELD_TEXTS}]) =>
    m.inTermsOfForm(args[2], commands.get(args[0]).fields.map((field) =>
        ({...field, label: FIELD_TEXTS[args[0]][field.id]?.[0] || field.label})), args[1]))"""

# The commands above the level view that have no action, and why.
NOT_ON_THE_PAGE = {
    "cluster setup": "the page needs a running cluster",
    "cluster create": "the page needs a running cluster",
    "cluster link add": "it goes with recabling, and rewrites each host's corosync.conf over SSH",
    "cluster link remove": "it goes with recabling, and rewrites each host's corosync.conf over SSH",
    "node add": "its host must then be set up in a shell; Add node runs `cluster join`, which does both",
    "quorum force": "a click must not be able to split the cluster; docs/troubleshooting.md has the procedure",
    "config apply": "it is for configurations that are kept in files",
    "token add": "its secret goes into a program's configuration",
    "vm reclaim": "it applies to one rare problem, whose hint is its button",
    "config diff": "it changes nothing",
    "config export": "it changes nothing",
    "report": "it changes nothing",
    "validate": "it changes nothing",
    "vm console": "it changes nothing, and the VM's page has the console",
    "vm screen": "it changes nothing, and the VM's page has the screen",
    "vm snapshot list": "it changes nothing, and the VM's page has the list",
}


def show(page, place="/", script=THREE, user="root"):
    cluster = page.new_cluster(script)
    page.open(place, user)
    return cluster


def in_module(page, name, expression, *values):
    """Evaluates an expression with the page's module as `m`, and the values as `args`."""
    return page.driver.execute_async_script(f"""const args = arguments, done = args[args.length - 1];
        import("./{name}.js").then(async (m) => done(await ({expression}))).catch((e) => done(String(e)));""", *values)


def value(page, name):
    return page.field(name).get_attribute("value")


def choices(page, name):
    page.field(name)
    return [one.get_attribute("value") for one in page.all(f"dialog input[name='{name}'], [name='{name}'] option")]


def marked(page):
    """The labels of the visible fields that an error is about."""
    return [label.text for label in page.all("dialog .marked > label")]


def unfold(page):
    page.until("the form", lambda: page.all("dialog form summary"))[0].click()


def finish(page, line, confirms=False):
    """Submits the form, which must stand for this command."""
    page.until(line, lambda: page.text("dialog .line") == f"clusterctl {line}")
    page.click_submit()
    if confirms:
        page.click("Continue", "dialog:has(.question)")
    page.see("Done.", "dialog")
    page.click("Close", "dialog")


def select_vms(page, *names):
    for name in names:
        page.until(name, lambda name=name: page.all(f"tbody input[value={name}]"))[0].click()


# ---- the tables ----

def test_each_command_that_changes_the_cluster_is_on_the_page(page):
    cluster = show(page, script="")
    places = in_module(page, "action_table", """Object.fromEntries(Object.entries(m.ACTIONS).map(
        ([place, actions]) => [place, actions.map((action) => action.command)]))""")
    views = "".join(path.read_text() for path in pathlib.Path(PAGE).glob("*.js"))
    drawn = set(re.findall(r'"(\w+)"', " ".join(re.findall(r"(?:\boffer\(|\bactions\(|\bplace: )[^,)]*", views))))
    assert set(places) <= drawn, f"no view draws {set(places) - drawn}"
    offered = {command for commands in places.values() for command in commands}
    changing = {command["name"] for command in cluster.json("commands")["commands"] if command["level"] != "view"}
    assert changing - offered == set(NOT_ON_THE_PAGE), (changing - offered) ^ set(NOT_ON_THE_PAGE)


def test_the_table_of_actions_names_real_commands_and_fields(page):
    show(page, script="")
    assert in_module(page, "action_table", """import("./commands.js").then(({commands}) =>
        Object.values(m.ACTIONS).flat().flatMap((a) => (!commands.has(a.command) ? [a.command]
            : [a.common, a.needs, a.omit, Object.keys(a.fixed || {})].flat().filter((id) => id &&
                !commands.get(a.command).fields.some((f) => f.id === id)).map((id) => `${a.command} ${id}`))))""") == []


def test_the_wording_of_fields_names_real_fields(page):
    show(page, script="")
    assert in_module(page, "field_texts", """import("./commands.js").then(({commands}) =>
        Object.entries(m.FIELD_TEXTS).flatMap(([name, texts]) => Object.keys(texts).filter((id) =>
            !commands.get(name)?.fields.some((f) => f.id === id)).map((id) => `${name} ${id}`)))""") == []


def test_each_command_gets_a_labelled_form(page):
    show(page, script="")
    unlabelled = in_module(page, "form", """import("./commands.js").then(({commands}) => Promise.all(
        [...commands.values()].map(async (command) => {
            const form = await m.buildForm(command, {}, {}, {});
            const labels = [...form.element.querySelectorAll(".row > label")];
            const shown = command.fields.filter((f) => !["--dry-run", "--all", "--tag"].includes(f.id));

            return labels.filter((label) => label.textContent).length === shown.length ? [] : [command.name];
        }))).then((wrong) => wrong.flat())""")
    assert unlabelled == [], unlabelled


def test_an_option_needs_no_page_code(page):
    show(page, "/vm/web1")
    page.click("Migrate")
    unfold(page)
    page.see("How a live migration transfers the VM's memory", "dialog")
    page.choose("--method", "parallel")
    page.see("clusterctl vm migrate web1 --method parallel", "dialog .line")
    page.until("the plan", lambda: page.asked("--method", "--dry-run") and "would move" in page.text("dialog"))
    assert choices(page, "--to") == ["", "node1", "node3"] and "--" not in page.text("dialog form")


# ---- values ----

def test_values_are_never_parsed_as_options_or_shell_syntax(page):
    """The line that the dialog shows is, for a shell, the command that the page runs."""
    show(page, "/vm/app/snapshots", QCOW2)
    page.click("Take snapshot")
    page.fill("2", "--yes")
    page.fill("--description", "--json it's $(id) `id`; \"x\"")
    shown = shlex.split(page.text("dialog .line"))
    page.click_submit()
    assert shown[1:] == [
        "vm", "snapshot", "add", "--description=--json it's $(id) `id`; \"x\"", "--", "app", "--yes"]
    assert shown[1:] in page.driver.execute_script("return stand.asked")


def test_secrets_are_not_shown(page):
    cluster = show(page, "/alerts")
    page.click("Add alert")
    page.fill("1", "hook")
    page.fill("--program", "/bin/true")
    unfold(page)
    page.fill("--recipient", "https://example.org/hunter1")
    page.fill("2", "token='hunter2 x'")
    page.fill("--from-file", "password=-")
    page.see("token=********", "dialog .line")
    page.click_submit()
    page.until("the prompt", lambda: page.all("dialog [type=password]"))
    page.key("hunter3", "ENTER")
    page.see("Done.", "dialog")
    assert "hunter" not in page.text("dialog")
    stored = cluster.sh("clusterctl config export")
    assert all(secret in stored for secret in ("/hunter1", "hunter2 x", "hunter3")), stored


def test_a_webhooks_url_is_neither_shown_nor_an_argument(page):
    cluster = show(page, "/alerts")
    page.click("Add alert")
    page.fill("1", "chat")
    page.fill("--webhook", "hunter1")
    assert page.field("--webhook").get_attribute("type") == "password"
    page.click_submit()
    page.see("must begin with https://", "dialog")
    page.fill("--webhook", "https://hooks.invalid/hunter2")
    page.click_submit()
    page.see("Done.", "dialog")
    page.see("(webhook)")
    assert "hunter" not in page.text("body") and set(page.asked("alert", "add")) == {"alert add chat --webhook -"}
    assert 'webhook="https://hooks.invalid/hunter2"' in cluster.sh("clusterctl config export")


def test_edit_starts_from_the_pending_values_and_sends_only_changes(page):
    cluster = page.new_cluster(THREE)
    cluster.order("left memory 512 -> 1024 MiB")
    cluster.sh("clusterctl vm set web1 memory=1G")
    page.open("/vm/web1")
    page.click("Edit")
    assert (value(page, "memory="), value(page, "cpus=")) == ("1G", "1")
    assert not page.all("dialog button[form]")[0].is_enabled() and not page.asked("--dry-run"), "nothing has changed"
    page.fill("memory=", "512M")
    page.choose("priority=", "low")
    finish(page, "vm set web1 memory=512M priority=low")
    assert cluster.json("vm", "show", "web1")["next"] is None


def test_editing_many_vms_adds_and_removes_tags(page):
    cluster = show(page, "/vms", THREE + "clusterctl vm set web1 tags=web,old; clusterctl vm set db1 tags=db")
    select_vms(page, "db1", "web1")
    page.click("Edit", ".choice")
    assert choices(page, "remove_tags=") == ["db", "old", "web"] and not page.all("dialog [name='tags=']")
    assert [name.text for name in page.all("dialog tbody th")] == ["db1", "web1"]
    assert not page.asked("--dry-run")
    page.fill("add_tags=", "q1")
    page.choose("remove_tags=", "old")
    finish(page, "vm set db1 web1 add_tags=q1 remove_tags=old")
    assert [cluster.json("vm", "show", vm)["tags"] for vm in ("db1", "web1")] == [["db", "q1"], ["web", "q1"]]


def test_device_forms_start_from_the_current_values(page):
    cluster = show(page, "/vm/spare/hardware", THREE + "clusterctl vm disk limit spare vda --bandwidth 10M --iops 50")
    mac = re.search(r"52:54:00[0-9a-f:]+", cluster.sh("clusterctl vm show --domain spare"))[0]
    page.click("Change order")
    assert choices(page, "2") == ["vda", mac] and [box.is_selected() for box in page.all("[name='2']")] == [True, False]
    page.click("Move up", "dialog")
    finish(page, f"vm boot-order spare {mac} vda")
    page.see(f"1 {mac}", page.card("Boot order"))
    page.click("Change order")
    assert choices(page, "2") == [mac, "vda"]
    page.key("ESCAPE")

    page.click("Limit")
    assert (value(page, "--bandwidth"), value(page, "--iops")) == ("10M", "50")
    page.fill("--bandwidth", "")
    finish(page, "vm disk limit spare vda --bandwidth none")

    page.click("Add interface")
    page.see("clusterctl vm nic add spare network:default", "dialog .line")
    page.choose_text("2-list", "Other")
    page.fill("2", "bridge:br9")
    page.see("clusterctl vm nic add spare bridge:br9", "dialog .line")


def test_a_replica_is_edited_from_its_settings(page):
    show(page, "/replicas", THREE + """clusterctl site add berlin --address 10.2.0.1 --key $(printf %064d 0)-secret
        clusterctl replica add web1 --to berlin --every 15m --points 3 --limit 10M,22:00-06:00=1G""")
    page.click("Edit", page.card("Outgoing replicas"))
    assert [value(page, name) for name in ("--every", "--points", "--limit")] == ["15m", "3", "10M,22:00-06:00=1G"]
    page.fill("--limit", "")
    finish(page, "replica set web1 --limit none")


def test_zones_are_set_and_removed(page):
    cluster = show(page, "/node/node2", THREE + "clusterctl node set node1 zone=east")
    page.click("Edit")
    page.until("the known zones", lambda: page.all("dialog datalist [value=east]"))
    page.fill("zone=", "west")
    finish(page, "node set node2 zone=west")
    page.click("Edit")
    assert value(page, "zone=") == "west"
    page.fill("zone=", "")
    finish(page, "node set node2 zone=none")
    page.go("/volume/vol1")
    page.see("Volume vol1")
    page.click("Edit")
    page.fill("zone=", "east")
    finish(page, "volume set vol1 zone=east")
    assert cluster.json("volume", "show", "vol1")["zone"] == "east"


def test_the_setup_view_changes_roles_networks_and_the_witness(page):
    show(page, "/setup", THREE + "clusterctl network add fast --subnet 10.9.0.0/24 --role migration --limit 500M")
    page.click("Add role")
    page.fill("1", "web")
    page.fill("--group", "webops")
    page.choose("--level", "operate")
    finish(page, "role add web --group webops --level operate")
    page.click("Edit", page.card("Roles"))
    page.fill("--vms", "web1")
    finish(page, "role add web --group webops --level operate --vms web1 --replace")
    page.click("Edit", page.card("Host networks"))
    page.choose("--role", "storage")
    finish(page, "network add fast --subnet 10.9.0.0/24 --role migration,storage --limit 500M")
    page.click("Remove", page.card("Fence devices"))
    finish(page, "fence remove pdu", confirms=True)
    page.click("Add witness")
    page.see("clusterctl quorum witness add vol1", "dialog .line")
    page.key("ESCAPE")
    page.cluster.sh("clusterctl --no-wait quorum witness add vol1")
    page.click("Set zone")
    page.fill("2", "third")
    finish(page, "quorum witness set zone=third")


def test_rename_and_remove_leave_the_old_page(page):
    show(page, "/vm/spare/hardware", TWO_VOLUMES)
    page.click("Rename")
    page.fill("2", "extra")
    finish(page, "vm rename spare extra")
    page.see("VM extra")
    assert page.driver.current_url.endswith("#/vm/extra/hardware")
    page.click("Remove", ".heading")
    finish(page, "vm remove extra", confirms=True)
    page.see("Virtual machines")
    page.go("/volume/vol2")
    page.click("Remove", ".heading")
    finish(page, "volume remove vol2", confirms=True)
    assert page.driver.current_url.endswith("#/volumes")


# ---- uploads ----

def test_an_upload_asks_for_the_volume_and_for_another_name(page):
    cluster = show(page, "/vm/spare/hardware", TWO_VOLUMES + f"mkdir {VOLUMES}/vol2/images; touch $_/a.iso")
    page.click("Insert medium")
    with tempfile.TemporaryDirectory() as folder:
        file = pathlib.Path(folder, "a.iso")
        file.touch()
        page.field("2-file").send_keys(str(file))
        page.see("the file is empty", "dialog .upload")
        file.write_text("data")
        page.field("2-file").send_keys(str(file))
        page.choose("--storage", "vol2")
        page.click("Upload", "dialog + dialog")
        page.see("Choose another name with “File name”", "dialog + dialog")
        assert marked(page) == ["File name"]
        page.fill("--name", "b.iso")
        page.click("Upload", "dialog + dialog")
        page.see(f"vm media insert spare {VOLUMES}/vol2/images/b.iso", "dialog .line")
        page.key("ESCAPE")

        page.go("/volume/vol1")
        page.click("Upload image")
        page.field("file").send_keys(str(file))
        page.see(f"Stored as {VOLUMES}/vol1/images/a.iso", "dialog")
    assert cluster.sh(f"cat {VOLUMES}/vol2/images/b.iso {VOLUMES}/vol1/images/a.iso") == "datadata"


def test_a_new_vm_needs_a_volume_only_without_a_default(page):
    cluster = show(page, "/vms", TWO_VOLUMES)
    page.click("Create VM")
    assert choices(page, "--storage") == ["vol1", "vol2"] and page.field("--storage").get_attribute("required")
    page.key("ESCAPE")
    cluster.sh("clusterctl option set default_volume=vol2")
    page.click("Create VM")
    page.see("automatic (vol2)", "dialog")


# ---- errors ----

def test_an_error_names_and_reveals_its_field(page):
    show(page, "/vm/web1")
    page.click("Migrate")
    unfold(page)
    page.fill("--limit", "fast")
    unfold(page)
    page.see("'fast' is not a valid rate for “Limit”", "dialog .preview")
    assert marked(page) == ["Limit"]
    page.click_submit()
    page.see("for “Limit”", "dialog .refusals")
    assert value(page, "--limit") == "fast" and page.driver.switch_to.active_element == page.field("--limit")
    page.fill("--limit", "1G")
    assert marked(page) == []


def test_errors_are_put_in_the_terms_of_the_form(page):
    show(page, script="")
    for command, entered, message, hint, expected in (
        ("vm create", {"--storage": []}, "no default", "add --storage VOLUME, or set the option default_volume",
         ["no default", "set “Volume”, or set the option default_volume", ["--storage"]]),
        ("vm create", {"--image": [], "--iso": []}, "give either --image or --iso", "usage: clusterctl vm create NAME",
         ["give either “Disk image” or “Installation ISO”", None, ["--image", "--iso"]]),
        ("vm migrate", {"--quick": []}, "busy", "retry; add --quick to pause it, or move it with --disk; add --yes",
         ["busy", "retry; select “Quick” to pause it", ["--quick"]]),
        ("node drain", {"--blocked": []}, "stuck", "use --blocked shutdown",
         ["stuck", "set “If a VM cannot move” to shutdown", ["--blocked"]]),
        ("vm backup", {}, "no directory", "add --to DIR, or set one: clusterctl vm set a backup_to=DIR",
         ["no directory", "set one: clusterctl vm set a backup_to=DIR", []]),
        ("vm set", {"cpus=": ["0"]}, "'0' is not a valid value for cpus: use a number", "for example: cpus=2",
         ["'0' is not a valid value for “vCPUs”: use a number", "for example: “vCPUs” = 2", ["cpus=", "cpus="]]),
        ("vm set", {"memory=": ["4X"], "notes=": ["a"]}, "cannot change VM 'a': '4X' is not a size", None,
         ["“Memory”: cannot change VM 'a': '4X' is not a size", None, ["memory="]]),
        ("node set", {"wake=": ["x"], "zone=": []}, "wake must be a MAC address in any zone", None,
         ["“Wake-on-LAN address” must be a MAC address in any zone", None, ["wake="]]),
        ("vm disk add", {"2": [], "--image": []}, "the VM needs SIZE or --image", None,
         ["the VM needs “Size” or “Image”", None, ["--image", "2"]]),
        ("vm stop", {"--force": []}, "'a --force' hangs", "kill it: clusterctl vm stop a --force; see 'x, or --save'",
         ["'a --force' hangs", "kill it: clusterctl vm stop a --force; see 'x, or --save'", []]),
    ):
        got = in_module(page, "field_errors", REWORD, command, entered, {"message": message, "hint": hint})
        assert [got["message"], got["hint"], got["ids"]] == expected, got


def test_a_preview_does_not_move_the_buttons(page):
    show(page, "/vms")
    select_vms(page, "db1", "web1")
    page.click("Edit", ".choice")
    page.fill("add_tags=", "q1")
    before = page.button("Preview").rect
    page.click("Preview")
    page.see("web1", "dialog .preview")
    assert page.button("Preview").rect == before


def test_a_command_for_many_vms_separates_results_from_errors(page):
    show(page, "/vms", THREE + "clusterctl vm set db1 web2 tags=$(seq -s, 1000 1050)")
    select_vms(page, "db1", "web1", "web2")
    page.click("Edit", ".choice")
    page.fill("add_tags=", "q1")
    page.click("Preview")
    page.until("each error", lambda: all(f"VM '{vm}'" in page.text(".preview .trouble") for vm in ("db1", "web2")))
    page.click_submit()
    page.see("Failed.", "dialog")
    assert page.text("dialog .output") == "web1: tags=q1"
    assert "failed for 2 of 3 VMs: db1, web2" in page.text("dialog .trouble")


# ---- running ----

def test_a_confirmation_prompt_waits_for_the_users_answer(page):
    def removals():
        return [op for op in cluster.json("ops", "list", "--all")["operations"] if op["vm"] == "app"]

    cluster = show(page, "/vm/app/snapshots", QCOW2)
    page.click("Delete")
    page.until("the question", lambda: page.all("dialog .question"))
    assert page.focused() == "Cancel"
    page.click("Cancel", "dialog")
    page.until("no dialog", lambda: not page.all("dialog"))
    page.click("Delete")
    page.click("Continue", "dialog:has(.question)")
    page.see("Done.", "dialog")
    assert len(removals()) == 1 and not page.asked("--yes")


def test_long_work_continues_in_the_background_and_can_be_interrupted(page):
    cluster = show(page, "/vm/app/snapshots", QCOW2)
    cluster.order("slow 600000")
    page.click("Take snapshot")
    page.click_submit()
    page.until("the operation", lambda: cluster.json("ops", "list")["operations"])
    page.click("Continue in background", "dialog")
    page.see("Take a snapshot of app: Running", "#tasks")
    page.click("Show", "#tasks")
    page.click("Interrupt", "dialog")
    page.see("interrupted", "dialog .trouble")


def test_an_update_is_paused_and_resumed(page):
    cluster = show(page, "/updates", THREE + "clusterctl update --run /bin/true --at 'in 2h'")
    operation, = cluster.json("ops", "list")["operations"]
    page.click("Pause", "main")
    finish(page, f"ops pause {operation['id']}")
    page.click("Resume", "main")
    finish(page, f"ops resume {operation['id']}")


def test_an_owner_sees_and_changes_only_its_vms(page):
    show(page, "/", THREE + "clusterctl role add web --group webops --level own --vms 'web*' --templates base "
         "--networks bridge:br1 --memory 2G", "wendy")
    page.see("memory 1 GiB of 2 GiB")
    assert [tab.text for tab in page.all("#header nav a") if tab.is_displayed()] == [
        "Overview", "VMs", "Availability", "Events"]
    for place, text in (("/", "node1"), ("/vms", "web2"), ("/events", "web1"), ("/availability", "web1"),
                        ("/vm/web1", "Protection"), ("/vm/web1/snapshots", "Take snapshot"),
                        ("/vm/web1/hardware", "Add interface")):
        page.go(place)
        page.see(text)
        assert "db1" not in page.text("body") and not page.all(".trouble"), place
    page.click("Add interface")
    page.choose("2", "bridge:br1")
    finish(page, "vm nic add web1 bridge:br1")
    page.click("Edit")
    assert not page.all("dialog [name='priority=']")
    page.fill("memory=", "1G")
    finish(page, "vm set web1 memory=1G")
    page.go("/vms")
    page.click("Create VM")
    page.fill("1", "web3")
    page.choose("--image", "base")
    page.until("the command", lambda: page.text("dialog .line") == "clusterctl vm create web3 --image base")
    assert not page.all("dialog [name='--iso']") and not page.asked("--domain")


def test_an_operator_sees_only_what_is_allowed(page):
    cluster = show(page, "/", THREE + "clusterctl role add web --group webops --level operate --vms 'web*'", "wendy")
    for tab, text, more in (("hardware", "default", []), ("snapshots", "Take snapshot", ["Take snapshot"]),
                            ("backups", "Back up", ["Back up"])):
        page.go(f"/vm/web1/{tab}")
        page.see(text)
        assert [b.text for b in page.all(".actions button")] == ["Stop", "Reboot", "Migrate", "Reset", *more]
    page.click("Stop")
    page.field("--save")
    assert not page.all("dialog [name='--force']")
    page.key("ESCAPE")
    for place, text in (("/vm/db1", "VM db1"), ("/node/node1", "Node node1"), ("/volumes", "vol1"),
                        ("/setup", "webops"), ("/vms", "db1")):
        page.go(place)
        page.see(text)
        assert not page.all(".actions button"), place
    page.all("thead [type=checkbox]")[0].click()
    page.button("Stop (2)")
    page.go("/")
    cluster.order("slow 600000")
    cluster.sh("clusterctl --no-wait vm stop web1")
    cluster.start(["clusterctl", "--no-wait", "vm", "stop", "web2"], "wendy", stdout=subprocess.DEVNULL).wait()
    page.until("two operations", lambda: len(page.all(".operations li")) == 2)
    assert len(page.all(".operations button")) == 1, "only the operator's own operation can be cancelled"
    assert not page.asked("--domain")


# ---- hints ----

def test_only_complete_commands_in_hints_become_buttons(page):
    show(page)
    for hint, expected in {
        "if you are sure: clusterctl node confirm-down node2": ["node confirm-down node2"],
        "see the cause (clusterctl events --node node3), then run: clusterctl node resume node3":
            ["events --node node3", "node resume node3"],
        "to keep it: clusterctl vm reclaim db1. To leave it: clusterctl vm remove db1; then: clusterctl arm":
            ["vm reclaim db1", "vm remove db1", "arm"],
        "check the VM's console; to reset it: clusterctl vm set db1 on_hang=reset": ["vm set db1 on_hang=reset"],
        "anyway: clusterctl --yes vm start db1": ["--yes vm start db1"],
        "for example: clusterctl vm restore '/mnt/my backups; x'": ["vm restore '/mnt/my backups; x'"],
        "continue: clusterctl update node1 node2 --reboot never": ["update node1 node2 --reboot never"],
        "try: clusterctl vm start db1 --node NODE": [],
        "try: clusterctl vm restore DIR": [],
        "try: clusterctl vm start": [],
        "try: clusterctl vm set db1": [],
        "try: clusterctl vm set db1 on_hang=explode": [],
        "try: clusterctl vm stop db1 --forse": [],
        "try: clusterctl vm stop db1 --force=no": [],
        "try: clusterctl vm stop nonesuch": [],
        "try: clusterctl vm reset db1 web1": [],
        "try: clusterctl vm stop db1 if you must": [],
        "try: clusterctl vm stop db1 $(id)": [],
        "try: clusterctl update --run /opt/my script": [],
        "try: clusterctl fence add --help": [],
        "try: clusterctl vm edit db1": [],
        "to follow it: clusterctl events --follow": [],
        "delete '/srv/x; then: clusterctl vm remove db1; y'": [],
        "mount it on node2 and run there: clusterctl vm backup db1": [],
    }.items():
        parts = in_module(page, "hint_commands", "m.splitHint(args[0]).map((p) => (p.line ? [p.line] : p))", hint)
        assert [p[0].removeprefix("clusterctl ") for p in parts if isinstance(p, list)] == expected, (hint, parts)
        assert "".join(p[0] if isinstance(p, list) else p for p in parts) == hint


def test_random_hints_keep_their_text(page):
    pieces = [": clusterctl vm stop db1", "(clusterctl node drain node2", "; clusterctl vm set db1",
              "run clusterctl arm", " --force", " --node", " node2", " on_hang=reset", " --", " =", "'", '"', ")",
              "; ", ". ", ".", ",", " ", "=", "\n", "\0", "<b>", "$(id)", "é", " constructor", " --__proto__=x"]
    choice = random.Random(1)
    hints = ["".join(choice.choices(pieces, k=choice.randrange(12))) for _ in range(5000)]
    show(page)
    split = in_module(page, "hint_commands",
                      "args[0].map((hint) => m.splitHint(hint).map((p) => (p.line ? [p.line] : p)))", hints)
    assert isinstance(split, list), split
    assert ["".join(p[0] if isinstance(p, list) else p for p in parts) for parts in split] == hints
    lines = [p[0] for parts in split for p in parts if isinstance(p, list)]
    assert lines
    for line in lines:
        assert line.startswith("clusterctl ") and not set("$<;()\n\0") & set(re.sub("'[^']*'", "", line)), line


def test_a_hints_button_names_its_object_and_shows_a_dry_run_first(page):
    show(page)
    in_module(page, "hints", "document.querySelector('main').prepend(m.hint(args[0]))",
              "see: clusterctl explain vm db1; then: clusterctl node drain node2")
    page.click("clusterctl explain vm db1")
    page.see("Done.", "dialog")
    assert page.text("dialog h2").endswith(": db1")
    page.key("ESCAPE")
    page.click("clusterctl node drain node2")
    page.see("1 VM would move", "dialog")
    assert page.text("dialog h2") == "Drain node2" and page.asked("node", "drain") == ["node drain node2 --dry-run"]
    finish(page, "node drain node2")
