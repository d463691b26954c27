"""The serial console's terminal handles escape sequences and keys, and reconnects without taking over another session.
The test plays the guest."""
from scenes import show, three
from simulated import ready  # noqa: F401 (for run)

# Shows the consoles of a running VM. `channels` has what the page has spawned, and the test plays their other end.
SHOW = """const done = arguments[0];
window.channels = [];
cockpit.channel = ({spawn}) => {
    const listeners = {};
    const channel = {
        spawn, sent: "",
        addEventListener: (name, listener) => (listeners[name] = listener),
        send: (data) => (channel.sent += new TextDecoder().decode(data)),
        close() {},
        write: (text) => new TextEncoder().encode(text).forEach((byte) => listeners.message(null, Uint8Array.of(byte))),
        exit: (status, message) => listeners.close(null, {"exit-status": status, message}),
    };
    channels.push(channel);
    return channel;
};
import("./console.js").then(({consoleView}) => {
    document.body.replaceChildren(consoleView("web1").element);
    done();
});"""
LINES = "return [...document.querySelectorAll('.console-serial > div > div')].map((line) => line.textContent.trimEnd())"
IN_USE = "clusterctl: another session is using it\nhint: to disconnect that session: clusterctl vm console web1 --force"

# The guest's output, and the first lines that it must leave on the terminal.
OUTPUTS = [
    ("abc\b\bX\r\n\tü€", ["aXc", "        ü€"]),
    ("x" * 80 + "\r\n" + "y" * 81, ["x" * 80, "y" * 80, "y"]),
    ("abcdef\x1b[1;3H\x1b[2P\x1b[@\x1b[2;2Hz", ["ab ef", " z"]),
    ("one\r\ntwo\r\nthree\x1b[2;2H\x1b[J", ["one", "t", ""]),
    ("1\r\n2\r\n3\r\n4\x1b[2;3r\x1b[3;1H\nnew", ["1", "3", "new", "4"]),
    ("1\r\n2\x1b[H\x1bM0\x1b[2;1H\x1b[M", ["0", "2", ""]),
    ("shell\x1b[?1049h\x1b[Heditor\x1b[?1049l!", ["shell!"]),
    ("\x1b(0lqk\x1b(Bq", ["┌─┐q"]),
    ("\x1b]0;title\x07a\x1bP+q\x1b\\b\x1b[>0c\x1b[38;5;200;1mc\x1b[!p", ["abc"]),
    ("\x1b[999999999999@\x1b[99999999L\x1b[999;999H\x1b[Hok", ["ok"]),
    ("<img src=x onerror=alert(1)>", ["<img src=x onerror=alert(1)>"]),
]


def run(page, script, *arguments):
    return page.driver.execute_script(script, *arguments)


def show_serial(page):
    show(page, three)
    page.driver.execute_async_script(SHOW)
    page.see("does not include noVNC", ".console")
    page.click("Serial")
    wait_for_channels(page, 1)


def wait_for_channels(page, count):
    page.until(f"{count} connections", lambda: run(page, "return channels.length") == count)


def test_terminal_renders_escape_sequences_and_limits_its_history(page):
    show_serial(page)
    for output, lines in OUTPUTS:
        run(page, "channels[0].write(arguments[0])", "\x1bc" + output)
        page.until(f"{lines}", lambda: run(page, LINES)[:len(lines)] == lines)
    run(page, "channels[0].write(arguments[0])", "".join(f"\r\n{n}" for n in range(3000)) + "\x1b[6n")
    page.until("a bounded history", lambda: run(page, LINES) == [str(n) for n in range(3000 - 1024, 3000)])
    assert run(page, "return channels[0].sent") == "\x1b[24;5R"


def test_terminal_sends_the_right_bytes_for_keys(page):
    show_serial(page)
    page.key("a|ü", "TAB", "ARROW_UP", "BACKSPACE", "ENTER", "CONTROL", "c")
    assert run(page, "return channels[0].sent") == "a|ü\t\x1b[A\x7f\r\x03"


def test_terminal_reconnects_but_takes_over_only_on_request(page):
    show_serial(page)
    run(page, "channels[0].exit(0)")
    wait_for_channels(page, 2)
    run(page, "channels[1].exit(1, arguments[0])", IN_USE)
    page.click("Disconnect the other session")
    wait_for_channels(page, 3)
    run(page, "channels[2].exit(0)")
    page.click("Connect again")
    wait_for_channels(page, 4)
    assert run(page, "return channels.map((one) => one.spawn.includes('--force'))") == [False, False, True, False]
