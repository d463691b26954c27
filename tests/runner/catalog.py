"""The slow tests: how to run each one, and which files it depends on."""

import ast
import dataclasses
import re

from . import build, results
from .sources import TOP, with_imports

NO_DOCS = ["!*.md", "!*.8"]
PRODUCT = ["configure.ac", "Makefile.am", "clusterd", "agents", "cli", "xml", "packaging"]
LAB = [*PRODUCT, *NO_DOCS, "tests/schema",
       *(f"tests/lab/{name}" for name in "Makefile.inc guest host lab lablib standin".split())]
SIMULATORS = ["configure.ac", "Makefile.am", "clusterd", "tests/sim", *NO_DOCS]
LAB_MODULES = ["tests/lab/t", "tests/lab/helpers"]
NO_LAB_TESTS = [f"!{directory}/*" for directory in LAB_MODULES]
CODE = [*PRODUCT, *NO_DOCS, "tests", *NO_LAB_TESTS, "!tests/hosts/*", "!tests/agents/*.py"]
HOSTS = [*PRODUCT, "!*/README.md", "autogen.sh", "debian", "docs/install.md", "docs/maintenance.md",
         "docs/manual-setup.md", "tests/hosts", "tests/on", "tests/prepare", "tests/packages", "tests/lab",
         *NO_LAB_TESTS]
EVERYTHING = [".", f"!{results.FILE}"]
KERNEL = "lablib.guest.kernel()"

SANITIZED = ". tests/fuzz/build && make -C build/fuzz -s -j2"
SIM, JSIM = "build/run/tests/sim/sim", "build/run/tests/sim/jsim"
FUZZ_S = 180
# The parts of `tests/run --long` that try new seeds in each run: name, a rough guess of the minutes, the number of
# seeds, command.
SIMULATIONS = [
    ("sim", 45, 5000, SIM),
    ("sim64", 45, 20, f"ulimit -v 2000000; {SIM} --nodes 64 --vms 128"),
    ("journal", 60, 100000, JSIM),
]
# So do these lab tests, with these commands. They can take longer than the test's default.
RANDOM_LAB_DEADLINE_S = 3600
RANDOM_LAB_TESTS = {
    "lab/disk-sequences": "{} 60 $SEED $((SEED + 1)) $((SEED + 2))",
    "lab/soak-operations": "SOAK_SEED=$SEED {}",
    "lab/soak-two-hosts": "SOAK_SEED=$SEED {}",
    "lab/views-agree": "{} --seed $SEED --steps 200",
    "lab/vm-restart-random": "{} --seed $SEED",
}
# The other parts: name, a rough guess of the minutes, inputs, command.
PARTS = [
    ("lint", 30, [*PRODUCT, *NO_DOCS, "tests", "autogen.sh", ".clang-format", ".clang-tidy"], "tests/lint"),
    ("tarball", 1, EVERYTHING, "tests/tarball"),
    ("distcheck", 12, EVERYTHING, "cd build/run && make -s -j2 distcheck TESTS= "  # "check" runs the tests
     "DISTCHECK_CONFIGURE_FLAGS=\"$(./config.status --config | "  # the same flags, so that ccache has the objects
     "grep -o -e --enable-werror -e \"'CFLAGS=[^']*'\" | paste -s)\""),
    ("check", 20, EVERYTHING, f"{SANITIZED} check SIM_SEEDS=60"),
    ("damage", 15, CODE, f"{SANITIZED} tests/faults/damage && build/fuzz/tests/faults/damage"),
    ("faults", 60, CODE, "tests/faults/long"),
    ("paths", 30, SIMULATORS, f"{SIM} --paths '*' --seeds 1..6"),
    ("witness-sequences", 3, SIMULATORS, f"{JSIM} --sequences 5"),
    ("mutants", 20, CODE, "tests/mutants/check --jobs 2"),
    # The store reserves no WAL space on a small file system, so it opens three times as fast.
    ("flips", 40, CODE, "make -C build/run -s -j2 tests/unit/test_store_damage && "
     "unshare -m sh -ec 'mount -t tmpfs -o size=32M x /dev/shm; FLIP_STEP=7 build/run/tests/unit/test_store_damage'"),
    ("kills", 10, CODE, "for one in store_killed cycle backup; do make -C build/run -s -j2 tests/replica/test_$one && "
     "build/run/tests/replica/test_$one all || exit 1; done"),
    ("openapi", 2, [*PRODUCT, *NO_DOCS, "tests/api"], "tests/api/validate"),
    ("nfs", 2, [*PRODUCT, *NO_DOCS, "tests/nfs"], "tests/nfs/run"),
    ("drbd", 2, [*PRODUCT, *NO_DOCS, "tests/drbd", "tests/nfs/machine.sh"], "tests/drbd/run"),
    ("reservations", 3, [*PRODUCT, *NO_DOCS, "tests/reservations", "tests/nfs/machine.sh"], "tests/reservations/run"),
    ("luns", 2, [*PRODUCT, *NO_DOCS, "tests/luns", "tests/nfs/machine.sh"], "tests/luns/run"),
    ("guest-luns", 3, [*PRODUCT, *NO_DOCS, "debian/clusterd.postrm", "tests/guest-luns", "tests/nfs/machine.sh"],
     "tests/guest-luns/run"),
    ("vlan", 1, [*PRODUCT, *NO_DOCS, "tests/vlan", "tests/nfs/machine.sh"], "tests/vlan/run"),
    ("cockpit", 3, [*LAB, "tests/cockpit", "tests/cli", *with_imports("tests/cockpit/t_console.py", LAB_MODULES)],
     "tests/cockpit/run"),
    ("tour", 3, [*LAB, *with_imports("tests/lab/tour", LAB_MODULES)],
     "export LAB_TIMED=1; tests/lab/tour && tests/lab/tour --full; status=$?; tests/lab/lab down; exit $status"),
    ("package", 12, [*HOSTS, "NEWS", "tests/packaging"], "tests/packaging/build"),
    ("hosts", 15, HOSTS, "tests/hosts/run"),
    ("hosts-machines", 120, HOSTS, "tests/hosts/run --machines"),
    *((f"hosts-{name}", 30, HOSTS, f"tests/hosts/t_{name}")
      for name in "watchdog setup update upgrade ups warm guests mixed nas corosync vlan apparmor".split()),
    ("hosts-array", 50, HOSTS, "tests/hosts/t_array"),
    ("hosts-storage", 75, HOSTS, "tests/hosts/t_storage"),
    ("hosts-kvm", 75, HOSTS, "tests/hosts/t_kvm"),
    ("storage", 60, HOSTS, "tests/hosts/t_matrix --release trixie"),
    ("models", 60, ["tests/models", *NO_DOCS], "tests/models/run --long"),
]


@dataclasses.dataclass
class Test:
    name: str
    command: str  # for sh, at the top of the tree
    inputs: list[str]
    deadline_s: int
    guessed_s: float  # its duration, until the record knows it
    alone: bool = True
    long: bool = False
    preparations: tuple[str, ...] = ()  # Python calls in tests/lab/t, run before the deadline starts
    position: int | None = None  # of an agent test: they share a lab, in which they run in this order
    searches: bool = False  # it tries new inputs in each run, so a pass is no reason to skip it
    extent: str = ""  # how much it tries, for tests/results.md
    shows_output: bool = False  # also when it passes

    def hash(self, snapshot):
        return snapshot.hash(self.inputs, self.command, *build.environment())


def _lab_test(path):
    source = path.read_text(encoding="utf-8")

    def marks(pattern):
        return re.findall(f"^# {pattern}$", source, re.MULTILINE)

    script = f"tests/lab/t/{path.name}"
    without_page = [] if path.name.startswith(("cockpit-", "views-")) else ["!cli/cockpit/*"]
    manual_pages = [f"docs/{name}" for name in re.findall(r'"(?:docs/)?([\w-]+\.md)"', source)]
    inputs = [*LAB, *without_page, *manual_pages, *with_imports(script, [*LAB_MODULES, "tests/cockpit"])]
    deadline_s = int((marks(r"deadline: (\d+)") or [300])[0])
    return Test(f"lab/{path.name}", script, inputs, deadline_s, deadline_s / 4, alone=bool(marks("alone")),
                long=bool(marks("long")), preparations=(KERNEL, *marks("prepare: (.+)")))


def lab_tests():
    return [_lab_test(path) for path in sorted((TOP / "tests/lab/t").iterdir())
            if re.fullmatch(r"[a-z]+-[a-z0-9-]+", path.name)]


def agent_tests():
    tests = []
    for path in sorted((TOP / "tests/agents").glob("t_*.py")):
        modules = with_imports(f"tests/agents/{path.name}", ["tests/agents"])
        inputs = [*LAB, "!cli/cockpit/*", "tests/agents/one", *modules]
        for node in ast.parse(path.read_bytes(), str(path)).body:
            if "test" in map(ast.unparse, getattr(node, "decorator_list", [])):
                name = f"{path.stem}.{node.name}"
                tests.append(Test(f"agents/{name}", f"tests/agents/one {name}", inputs, 900, 20,
                                  preparations=(KERNEL,), position=len(tests)))
    return tests


def parts() -> list[Test]:
    return [Test(f"long/{name}", command, inputs, 36000, 60 * minutes) for name, minutes, inputs, command in PARTS]


def _simulations() -> list[Test]:
    return [Test(f"long/{name}", f"{command} --seeds $SEED..$((SEED + {seeds - 1}))", SIMULATORS, 36000, 60 * minutes,
                 searches=True, extent=f"{seeds:,} seeds") for name, minutes, seeds, command in SIMULATIONS]


def _fuzzers() -> list[Test]:
    names = re.findall(r"^\w+", (TOP / "tests/fuzz/list").read_text(encoding="utf-8"), re.MULTILINE)
    return [Test(f"fuzz/{name}", f"tests/fuzz/long {name} {FUZZ_S}", CODE, 7200, FUZZ_S, alone=False, searches=True,
                 extent=f"{FUZZ_S} s") for name in names]


def _with_new_seeds(test: Test) -> Test:
    if test.name not in RANDOM_LAB_TESTS:
        return test
    return dataclasses.replace(test, name=test.name.replace("lab/", "long/"), searches=True,
                               command=RANDOM_LAB_TESTS[test.name].format(test.command),
                               deadline_s=max(test.deadline_s, RANDOM_LAB_DEADLINE_S))


def every_test():
    """Of `tests/run --long`."""
    labs = [_with_new_seeds(test) for test in lab_tests()
            if test.name != "lab/combinations-dozen"]  # the other combination tests include it
    return labs + agent_tests() + _simulations() + _fuzzers() + parts()


def by_name(tests, words):
    """For each word, the test of that name, or else all whose name contains it. A LookupError if there is none."""
    names = set()
    for word in words:
        found = ([test.name for test in tests if word in (test.name, test.name.partition("/")[2])] or
                 [test.name for test in tests if word in test.name])
        if not found:
            raise LookupError(f"no test has '{word}' in its name\nhint: tests/record --all lists the tests")
        names.update(found)
    return [test for test in tests if test.name in names]
