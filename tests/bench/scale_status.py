"""A copy of the cluster's status that follows `clusterctl status --changes`, so that waiting costs little."""

import collections
import json
import os
import pathlib
import signal
import subprocess
import threading

LAB = pathlib.Path(__file__).resolve().parent.parent / "lab/lab"
KEYS = {"nodes": "name", "vms": "name", "volumes": "name", "operations": "id"}


class Status:
    def __init__(self, host):
        self.known = {}
        self.process = subprocess.Popen([LAB, "exec", host.name, "clusterctl", "--json", "status", "--changes"],
                                        env={**os.environ, "LAB": host.lab.name}, stdin=subprocess.DEVNULL,
                                        stdout=subprocess.PIPE, start_new_session=True)
        threading.Thread(target=self._follow, daemon=True).start()

    def _follow(self):
        for line in (json.loads(text) for text in self.process.stdout if text.endswith(b"\n")):
            known = dict(self.known) if "changes" in line else {}  # a copy, because another thread reads it
            for name, value in line.get("status", {}).items():
                known[name] = {one[KEYS[name]]: one for one in value} if name in KEYS else value
            for name, value in line.get("changes", {}).items():
                if name in KEYS:
                    gone = set(value["gone"])
                    value = {**{key: one for key, one in known[name].items() if key not in gone},
                             **{one[KEYS[name]]: one for one in value["set"]}}
                known[name] = value
            self.known = known

    def close(self):
        """The last status remains readable."""
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()

    def now(self):
        """The status, with its lists as dictionaries by name. They are empty while clusterd does not answer."""
        return {"cluster": {}, **{name: {} for name in KEYS}, **self.known}

    def coordinator(self):
        return self.now()["cluster"].get("coordinator")

    def summary(self):
        status = self.now()
        counts = {name: collections.Counter(one["state"] for one in status[name].values())
                  for name in ("nodes", "vms", "operations")}
        return f"coordinator: {self.coordinator()}; " + "; ".join(
            f"{name}: {', '.join(f'{count} {state}' for state, count in states.items()) or 'none'}"
            for name, states in counts.items())

    def quorate(self):
        return self.now()["cluster"].get("quorate")
