"""The page builds its forms from the real command table, and runs exactly the command that a form shows. A stand-in
replaces Cockpit and clusterctl."""
import random
import re
import shlex

from t_page import asked, ready, show  # noqa: F401 (for run)


def run(page, script, *values):
    return page.driver.execute_script(script, *values)


def in_module(page, name, expression, *values):
    """Evaluates an expression with the page's module as `m`, and the values as `args`."""
    return page.driver.execute_async_script(f"""const args = arguments, done = args[args.length - 1];
        import("./{name}.js").then(async (m) => done(await ({expression}))).catch((e) => done(String(e)));""", *values)


def last_run(page):
    return [words for words in run(page, "return stand.asked")
            if not {"--dry-run", "list", "--list", "show", "explain", "events", "load"} & set(words)][-1]


def test_the_table_of_actions_names_real_commands_and_fields(page):
    show(page, "three")
    assert in_module(page, "action_table", """import("./commands.js").then(({commands}) =>
        Object.values(m.ACTIONS).flat().flatMap((a) => (!commands.has(a.command) ? [a.command]
            : [a.common, a.needs, a.omit, Object.keys(a.fixed || {})].flat().filter((id) => id &&
                !commands.get(a.command).fields.some((f) => f.id === id)).map((id) => `${a.command} ${id}`))))""") == []


def test_the_wording_of_fields_names_real_fields(page):
    show(page, "three")
    assert in_module(page, "field_texts", """import("./commands.js").then(({commands}) =>
        Object.entries(m.FIELD_TEXTS).flatMap(([name, texts]) => Object.keys(texts).filter((id) =>
            !commands.get(name)?.fields.some((f) => f.id === id)).map((id) => `${name} ${id}`)))""") == []


def test_each_command_gets_a_labelled_form(page):
    show(page, "three")
    unlabelled = in_module(page, "form", """import("./commands.js").then(({commands}) => Promise.all(
        [...commands.values()].map(async (command) => {
            const form = await m.buildForm(command, {}, {}, {});
            const labels = [...form.element.querySelectorAll(".row > label")];
            const shown = command.fields.filter((f) => !["--dry-run", "--all", "--tag"].includes(f.id));

            return labels.filter((label) => label.textContent).length === shown.length ? [] : [command.name];
        }))).then((wrong) => wrong.flat())""")
    assert unlabelled == [], unlabelled


def test_a_new_option_needs_no_page_code(page):
    show(page, "three", "/vms")
    in_module(page, "commands", """stand.answers.commands.commands.find((c) => c.name === "vm create").arguments.push(
        {word: null, option: "tier", value: "T", type: "word", choices: ["gold", "tin"], default: null,
         help: "the service tier", many: false, required: false, level: "admin"})
        && (m.commands.clear(), m.loadCommands())""")
    page.click("Create VM")
    page.fill("1", "new1")
    page.all("dialog form summary")[0].click()
    page.see("The service tier", "dialog")
    page.choose("--tier", "gold")
    page.see("clusterctl vm create new1 --tier gold", "dialog .line")


def test_values_are_never_parsed_as_options_or_shell_syntax(page):
    """The line that the dialog shows is, for a shell, the command that the page runs."""
    show(page, "three", "/vm/db2/snapshots")
    page.click("Take snapshot")
    page.fill("2", "--yes")
    page.fill("--description", "--json it's $(id) `id`; \"x\"")
    shown = shlex.split(page.text("dialog .line"))
    page.click_submit()
    page.see("Done.", "dialog")
    assert shown[1:] == last_run(page) == [
        "vm", "snapshot", "add", "--description=--json it's $(id) `id`; \"x\"", "--", "db2", "--yes"]


def test_secrets_are_not_shown(page):
    show(page, "three", "/alerts")
    page.click("Add alert")
    page.fill("1", "hook")
    page.all("dialog form summary")[0].click()
    page.fill("--recipient", "https://example.org/hunter2")
    page.fill("2", "token='hunter2 x'")
    page.see("token=********", "dialog .line")
    page.click_submit()
    page.see("Done.", "dialog")
    assert "hunter2" not in page.text("dialog")
    assert last_run(page)[-3:] == ["--recipient", "https://example.org/hunter2", "token=hunter2 x"]


def test_a_password_is_typed_at_the_prompt(page):
    show(page, "empty")
    run(page, "stand.hold = true")
    page.click("Add fence device")
    page.fill("1", "ipmi1")
    page.fill("--agent", "fence_ipmilan")
    page.choose("--nodes", "node1")
    page.fill("--from-file", "password=-")
    page.click_submit()
    page.see("Running", "dialog")
    run(page, "stand.terminal.reads = null; stand.terminal.print('\\r\\npassword: ')")
    page.until("the prompt", lambda: page.all("dialog [type=password]"))
    page.key("hunter2", "ENTER")
    assert run(page, "return stand.terminal.typed") == "hunter2\n", run(page, "return stand.terminal.typed")
    run(page, "stand.terminal.finish()")


def test_only_changed_settings_are_sent(page):
    show(page, "three", "/vm/db2")
    page.click("Edit")
    assert page.field("memory=").get_attribute("value") == "32G", page.field("memory=").get_attribute("value")
    page.fill("cpus=", "12")
    page.choose("priority=", "low")
    page.click_submit()
    page.see("Done.", "dialog")
    assert last_run(page) == ["vm", "set", "db2", "cpus=12", "priority=low"], last_run(page)


def test_an_error_keeps_the_input(page):
    show(page, "three", "/vm/db2")
    run(page, "stand.answers['vm clone'] = {error: {message: 'it is busy', hint: 'see: clusterctl explain vm db2'}}")
    page.click("Clone")
    page.fill("2", "db3")
    page.click_submit()
    page.until("the error", lambda: "it is busy" in page.text("dialog .pane > div:first-child"))
    assert page.field("2").get_attribute("value") == "db3"
    page.click("clusterctl explain vm db2", "dialog")
    page.see("ran explain", "dialog")


def test_a_confirmation_prompt_waits_for_the_users_answer(page):
    for button, typed in (("Cancel", "n\n"), ("Continue", "y\n")):
        show(page, "three", "/vm/db2/snapshots")
        page.click("Revert")
        page.see("All data written since then is lost.", "dialog .question")
        assert page.focused() == "Cancel"
        page.click(button, "dialog")
        page.until("the answer", lambda typed=typed: run(page, "return stand.terminal.typed") == typed)
        assert not asked(page, "--yes")


def test_long_work_shows_progress_and_can_be_interrupted(page):
    show(page, "three", "/vms")
    run(page, "stand.hold = true")
    page.click("Import VM")
    page.fill("1", "/var/lib/clusterd/volumes/vol1/")
    page.until("the files", lambda: page.all("dialog option[value$='/vol1/debian.iso']"))
    page.click_submit()
    page.until("the latest figure only", lambda: page.text("dialog .output") == "copying: 42 %")
    page.click("Continue in background", "dialog")
    page.see("Import VM: Running", "#tasks")
    page.click("Show", "#tasks")
    page.click("Interrupt", "dialog")
    page.see("the command was cancelled", "dialog")


def test_a_recovery_point_is_restored(page):
    show(page, "three", "/vm/db2/backups")
    page.click("Restore")
    page.fill("--name", "db2-old")
    page.see("clusterctl vm restore /mnt/backup/vm-3f1c9a52 --name db2-old --point 2026-01-31T02:00:07.250Z",
             "dialog")


def test_only_complete_commands_in_hints_become_buttons(page):
    show(page, "three")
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
        "try: clusterctl vm reset db1 db2": [],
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
    show(page, "three")
    split = in_module(page, "hint_commands",
                      "args[0].map((hint) => m.splitHint(hint).map((p) => (p.line ? [p.line] : p)))", hints)
    assert isinstance(split, list), split
    assert ["".join(p[0] if isinstance(p, list) else p for p in parts) for parts in split] == hints
    lines = [p[0] for parts in split for p in parts if isinstance(p, list)]
    assert lines
    for line in lines:
        assert line.startswith("clusterctl ") and not set("$<;()\n\0") & set(re.sub("'[^']*'", "", line)), line


def test_a_hints_button_shows_a_dry_run_first(page):
    show(page, "broken")
    page.click("clusterctl node drain node4")
    page.see("would move", "dialog")
    assert all("--dry-run" in line for line in asked(page, "node", "drain"))
    page.click("Run", "dialog")
    page.see("Done.", "dialog")
    assert asked(page, "node", "drain")[-1] == "node drain node4"


def test_an_operator_sees_only_what_is_allowed(page):
    for tab, text, more in (("hardware", "br0", []), ("snapshots", "before-upgrade", ["Take snapshot"]),
                            ("backups", "daily", ["Back up"])):
        show(page, "operator", f"/vm/web1/{tab}")
        page.see(text)
        assert [b.text for b in page.all(".actions button")] == ["Stop", "Reboot", "Migrate", "Reset", *more]
    page.click("Stop")
    page.field("--save")
    assert not page.all("dialog [name='--force']")
    page.key("ESCAPE")
    for place, text in (("/vm/db2", "VM db2"), ("/node/node1", "Node node1"), ("/volumes", "vol1"), ("/vms", "db1")):
        page.go(place)
        page.see(text)
        assert not page.all(".actions button"), place
    page.all("thead [type=checkbox]")[0].click()
    page.button("Stop (3)")
    page.go("/")
    run(page, """const op = (id, by) => ({...stand.status.operations[0], id, vm: "web1", by});
                 stand.change({operations: {set: [op("1", "alice@node1"), op("2", "root@node1")], gone: []}})""")
    page.until("three operations", lambda: len(page.all(".operations li")) == 3)
    assert len(page.all(".operations button")) == 1, "only the operator's own operation can be cancelled"
    assert not asked(page, "--domain")


def test_an_update_is_paused_and_resumed(page):
    show(page, "updating", "/updates")
    page.see("1 of 3 hosts updated")
    page.see("updated and rebooted")
    page.click("Pause", "main")
    page.see("clusterctl ops pause 90", "dialog")
    page.key("ESCAPE")
    run(page, """const op = stand.status.operations.at(-1);
                 stand.change({operations: {set: [{...op, update: {...op.update, paused: true}}], gone: []}})""")
    page.click("Resume", "main")
    page.see("clusterctl ops resume 90", "dialog")
