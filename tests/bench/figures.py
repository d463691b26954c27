"""The table that the benchmarks fill, and the times that they read from clusterd's log."""

import collections
import random
import re
import statistics
import time

Job = collections.namedtuple("Job", "action subject began ended")
JOB_LINE = re.compile(r"^(\w+ +\d+ \d\d:\d\d:\d\d)\.(\d{3}) \[info\] (started job|action) (\d+) \((\S+) '([^']*)'\) "
                      r"(?:finished )?on this node", re.MULTILINE)

GROSS_RATIO, GROSS_SLACK_MS = 2, 200  # far outside the noise of a few pairs

rows = []
regressions = []  # with `run --check`, these fail the run


def job_times(hosts, since_ms=0):
    """The jobs that HOSTS have started since then and finished, oldest first; times in ms since 1970."""
    jobs = []
    for host in hosts:
        began = {}
        log = (host.dir / "log/clusterd.log").read_text(encoding="utf-8", errors="replace")
        for second, fraction, edge, number, action, subject in JOB_LINE.findall(log):
            ms = time.mktime(time.strptime(f"{time.localtime().tm_year} {second}", "%Y %b %d %H:%M:%S")) * 1000
            if edge == "started job":
                began[number] = ms + int(fraction)
            elif began.get(number, -1) >= since_ms:
                jobs.append(Job(action, subject, began[number], ms + int(fraction)))
    return sorted(jobs, key=lambda job: job.began)


def row(what, measured, goal="", note=""):
    rows.append((what, measured, goal, note))
    print(f"  {what}: {measured}  {goal}  {note}", flush=True)


def p50(values):
    return statistics.median(values) if values else float("nan")


def interval(values, of=statistics.median, rounds=2000):
    """The 95 % confidence interval of the median, by bootstrap with a fixed seed."""
    draw = random.Random(1)
    medians = sorted(of(draw.choices(values, k=len(values))) for _ in range(rounds))
    return medians[int(rounds * 0.025)], medians[int(rounds * 0.975)]


def compare(what, ours, bare, goal, against="bare"):
    """A row for times in ms that were measured in pairs."""
    low, high = interval(list(zip(ours, bare)),
                         lambda ps: p50([p[0] for p in ps]) / max(p50([p[1] for p in ps]), 1e-9))
    row(what, f"{p50(ours):.0f} ms against {p50(bare):.0f} ms {against}: "
        f"{p50(ours) / max(p50(bare), 1e-9):.2f} x [{low:.2f}, {high:.2f}]", goal, f"{len(ours)} pairs")
    check_median(what, ours, GROSS_RATIO * p50(bare) + GROSS_SLACK_MS)


def check_median(what: str, values_ms: list[float], limit_ms: float) -> None:
    if not p50(values_ms) <= limit_ms:  # also without any value
        regressions.append(f"{what}: {p50(values_ms):.0f} ms; the limit is {limit_ms:.0f} ms")
