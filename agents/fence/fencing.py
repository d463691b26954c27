"""Keeps the passwords of fence devices out of the process list.

Fence agents pass passwords to ipmitool and the SNMP tools as arguments, which every local user can read. clusterd
puts this directory first in an agent's PYTHONPATH. The agent then imports this file instead of the library
`fencing`, and receives that library with wrappers around the two functions that start programs.

A wrapper changes a command only if the program is known to accept the change, because fencing must keep working.
"""

import functools
import importlib.machinery
import importlib.util
import logging
import os
import shlex
import subprocess
import sys
import tempfile
from collections.abc import Callable
from typing import Any

Result = tuple[int, str, str]  # a program's status, output and error output

IPMITOOL = "/usr/bin/ipmitool"
PROBE_S = 3
# What `ipmitool -v` prints, and its meaning. The RAKP messages carry the login (IPMI 2.0, 13.20).
# cli/cmd/fence_cipher.h quotes the meanings.
IPMI_FAILURES = (
    (("RAKP 2 HMAC", "unauthorized name", "unauthorized role", "invalid role", "Invalid user name",
      "Set Session Privilege Level to"), "the BMC rejected the user name, password or privilege level"),
    (("no matching cipher suite", " algorithm"), "the BMC does not accept the cipher"),
    # No login was sent yet, so clusterd may repeat the query soon (clusterd/core/fence/health.c).
    (("Get Auth Capabilities command failed\n", "Error issuing Get Channel Authentication Capabilities"),
     "the BMC does not answer; check its address, and that IPMI over LAN is enabled"),
)

SNMP_TOOLS = ("/usr/bin/snmpget", "/usr/bin/snmpset", "/usr/bin/snmpwalk")
SNMP_SETTINGS = {"-c": "defCommunity", "-A": "defAuthPassphrase", "-X": "defPrivPassphrase"}
SNMP_CONFIG_PATH = "/etc/snmp:/usr/share/snmp:/root/.snmp"


@functools.cache
def private_file(text: str) -> str:
    """Returns the path of a file in memory that only root can open, and that disappears with the agent."""
    fd = os.memfd_create("secret")
    os.write(fd, os.fsencode(text))
    return f"/proc/{os.getpid()}/fd/{fd}"


def split_option(words: list[str], option: str) -> tuple[list[str], str | None]:
    """Returns the words without the option and its value, and that value or None. Each option has a value."""
    for i in range(0, len(words) - 1, 2):
        if words[i] == option:
            return words[:i] + words[i + 2:], words[i + 1]
    return words, None


# ---- ipmitool ----

@functools.cache
def reaches_ipmitool(launcher: tuple[str, ...], password_options: tuple[str, ...]) -> bool:
    """Whether ipmitool receives a password in this way. sudo drops the environment, and an operator's own program
    might run ipmitool on another host, or not at all. With -V, ipmitool exits without contacting the BMC."""
    if launcher == (IPMITOOL,):
        return True
    try:
        done = subprocess.run([*launcher, *password_options, "-V"], env={**os.environ, "IPMITOOL_PASSWORD": "-"},
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=PROBE_S, check=False)
    except (OSError, subprocess.TimeoutExpired):
        return False
    return done.returncode == 0 and b" version " in done.stdout and b"password" not in done.stderr


def move_kg_to_environment(arguments: list[str], env: dict[str, str]) -> list[str]:
    """ipmitool reads this key from the environment as a string, which cannot contain a zero byte."""
    rest, digits = split_option(arguments, "-y")
    try:
        key = bytes.fromhex((digits or "").removeprefix("0x")).rstrip(b"\0")
    except ValueError:
        return arguments
    if not key or b"\0" in key:
        return arguments
    env["IPMI_KGKEY"] = os.fsdecode(key)
    return ["-K", *rest]


def hide_ipmi_password(words: list[str], env: dict[str, str]) -> list[str] | None:
    """Returns the command without its password, or None if that is impossible. Adds to env."""
    launcher, arguments = tuple(words[:words.index("-I")]), words[words.index("-I"):]
    arguments, password = split_option(arguments, "-P")
    if not password:
        return None
    if reaches_ipmitool(launcher, ("-E",)):
        env["IPMITOOL_PASSWORD"] = password
        return [*launcher, "-E", *move_kg_to_environment(arguments, env)]
    if "\t" not in password and reaches_ipmitool(launcher, ("-f", private_file(password))):  # -f stops at a tab
        return [*launcher, "-f", private_file(password), *arguments]
    return None


def explain_ipmi_failure(stderr: str) -> None:
    """The agent has one error for all failures. clusterd shows the first error that is logged."""
    for phrases, meaning in IPMI_FAILURES:
        if any(phrase in stderr for phrase in phrases):
            logging.error("%s", meaning)
            return


def run_command(original: Callable[..., Result], options: dict[str, Any], command: str, timeout: Any = None,
                env: dict[str, str] | None = None, log_command: str | None = None, **more: Any) -> Result:
    given = shlex.split(command) if "--ipmitool-path" in options else []
    private_env = dict(os.environ if env is None else env)
    try:
        words = hide_ipmi_password(given, private_env) if "-I" in given else None
    except OSError:
        words = None
    if words is None:
        return original(options, command, timeout, env, log_command, **more)
    if not words[-1].startswith("-v"):
        words.append("-v")
    status, stdout, stderr = original(options, shlex.join(words), timeout, private_env, log_command, **more)
    if status != 0:
        explain_ipmi_failure(stderr)
    return status, stdout, stderr


# ---- the SNMP tools ----

def move_snmp_secrets_to_config(words: list[str]) -> tuple[list[str], str]:
    """Returns the command without its secrets, and the text of an snmp.conf that has them."""
    start = words.index("-Oeqn") + 1
    arguments, config = words[start:], ""
    for option, setting in SNMP_SETTINGS.items():
        rest, value = split_option(arguments, option)
        if value:
            escaped = value.replace("\\", "\\\\").replace('"', '\\"')
            arguments, config = rest, f'{config}{setting} "{escaped}"\n'
    return words[:start] + arguments, config


def frun(original: Callable[..., Any], command: str, *args: Any, **more: Any) -> Any:
    if not command.startswith(SNMP_TOOLS) or " -Oeqn " not in command or more.get("env") is not None:
        return original(command, *args, **more)
    try:
        words, config = move_snmp_secrets_to_config(shlex.split(command))
        directory = tempfile.TemporaryDirectory(prefix="clusterd-snmp-")
        os.symlink(private_file(config), f"{directory.name}/snmp.conf")
    except (OSError, ValueError):
        return original(command, *args, **more)
    with directory:
        env = {**os.environ, "SNMPCONFPATH": f"{SNMP_CONFIG_PATH}:{directory.name}"}
        return original(shlex.join(words), *args, **{**more, "env": env})


# ---- the library ----

def replace_this_module_with_library() -> None:
    here = os.path.dirname(__file__)
    spec = importlib.machinery.PathFinder.find_spec(__name__, [path for path in sys.path if path != here])
    if spec is None or spec.loader is None:
        raise ModuleNotFoundError(f"No module named '{__name__}'", name=__name__)
    library = sys.modules[__name__] = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(library)
    wrappers: list[Callable[..., Any]] = [run_command, frun]
    for wrapper in wrappers:
        if hasattr(library, wrapper.__name__):
            setattr(library, wrapper.__name__, functools.partial(wrapper, getattr(library, wrapper.__name__)))


replace_this_module_with_library()
