"""Runs `clusterctl --json` for a module, and reports the module's result."""

from __future__ import annotations

import contextlib
import json
import os
import re
import socket
import tempfile
from collections.abc import Callable, Mapping
from typing import Any

from ansible.module_utils.basic import AnsibleModule

Json = dict[str, Any]

NOT_FOUND, NOT_INSTALLED = 3, 127
# `KEY=VALUE` with a key that suggests a secret, also inside a list of mount options.
SECRET_ASSIGNMENT = re.compile(r"(^|[,_=])(pass|passwd|password|passphrase|secret|token|community|key|kg)(\.[^=]*)?=",
                               re.IGNORECASE)


class Failure(Exception):
    """The task fails with this message. `status` and `code` are those of clusterctl, if it was run."""

    def __init__(self, message: str, status: int | None = None, code: str | None = None) -> None:
        super().__init__(message)
        self.status, self.code = status, code


def options(values: Mapping[str, Any]) -> list[str]:
    """Command line options. None and False are left out, and True is a flag."""
    return [f"--{name}" if value is True else f"--{name}={value}"
            for name, value in values.items() if value is not None and value is not False]


def own_node_name() -> str:
    return socket.gethostname().split(".")[0]


def describe_error(answer: Json) -> str:
    errors = answer.get("errors") or [answer.get("error") or {}]
    return "; ".join(error["message"] + (f" (hint: {error['hint']})" if error.get("hint") else "")
                     for error in errors if "message" in error)


class Task:
    """One run of a module."""

    def __init__(self, arguments: Json, **constraints: Any) -> None:
        self.module = AnsibleModule({**arguments, "timeout": {"type": "int", "default": 3600}},
                                    supports_check_mode=True, **constraints)
        self.params: Json = self.module.params
        self.check_mode: bool = self.module.check_mode
        self.result: Json = {"changed": False}
        self._files = contextlib.ExitStack()

    def _call(self, words: list[str], data: str | None = None) -> Json:
        program = self.module.get_bin_path("clusterctl")
        if program is None:
            raise Failure("clusterctl is not installed on this host; install the package clusterd", NOT_INSTALLED)
        status, output, errors = self.module.run_command([program, *words], data=data, expand_user_and_vars=False)
        try:
            answer: Json = json.loads(output)
        except ValueError:
            raise Failure(errors.strip() or f"clusterctl exited with status {status} and no JSON", status) from None
        if status != 0:
            raise Failure(describe_error(answer) or errors.strip() or f"clusterctl exited with status {status}", status,
                          (answer.get("error") or {}).get("code"))
        return answer

    def query(self, *words: str) -> Json:
        return self._call(["--json", f"--timeout={self.params['timeout']}", *words])

    def find(self, kind: str, name: str, *words: str) -> Json | None:
        """The answer to `KIND show NAME`, or None if there is no such object."""
        try:
            return self.query(kind, "show", *words, "--", name)
        except Failure as failure:
            if failure.status != NOT_FOUND:
                raise
        return None

    def change(self, *words: str) -> Json:
        """Runs a command that changes the cluster. In check mode, only records that there is a change."""
        answer = {} if self.check_mode else self.query(*words)
        self.result["changed"] = True
        for notice in answer.get("notices", []):
            self.module.warn(notice)
        return answer

    def preview(self, *words: str) -> None:
        """In check mode, fails on an invalid value. Other errors only warn, because earlier tasks may remove them."""
        if self.check_mode:
            try:
                self.query(*words, "--dry-run")
            except Failure as failure:
                if failure.code == "usage":
                    raise
                self.module.warn(f"this would fail in the cluster's current state: {failure}")

    def membership(self) -> Json | None:
        """The cluster and nodes in this host's corosync.conf, or None if the host belongs to no cluster."""
        try:
            facts = self._call(["_host", "inspect"], json.dumps({"topics": ["membership"]}))["result"]["membership"]
        except Failure as failure:
            if failure.status != NOT_INSTALLED:
                raise
            return None
        if "error" in facts:
            raise Failure(f"cannot read this host's cluster membership: {facts['error']}")
        corosync: Json | None = facts.get("corosync")
        return None if corosync is None or corosync["free"] else corosync

    def show_difference(self, before: Json, after: Json) -> None:
        if before != after:
            self.result["diff"] = {"before": before, "after": after}

    def set_zone(self, current: Json, *command: str) -> None:
        """Applies the parameter `zone` to the node, volume or witness that is now as in `current`."""
        before, after = current.get("zone") or "none", self.params["zone"]
        if after not in (None, before):
            diff = self.result.setdefault("diff", {"before": {}, "after": {}})
            diff["before"]["zone"], diff["after"]["zone"] = before, after
            self.change(*command, f"zone={after}")

    def private_file(self, text: str) -> str:
        """The path of a file in memory, which disappears with this process. Other users cannot open it."""
        file = self._files.enter_context(tempfile.TemporaryFile("w", encoding="utf-8", dir="/dev/shm"))
        file.write(text)
        file.flush()
        return f"/proc/{os.getpid()}/fd/{file.fileno()}"

    def _precedes_setup(self, failure: Failure) -> bool:
        """Whether a check has failed only because the tasks that create the cluster were checked, too."""
        try:
            return self.check_mode and failure.status is not None and self.membership() is None
        except Failure:
            return False

    def run(self, converge: Callable[[Task], None]) -> None:
        try:
            with self._files:
                converge(self)
        except Failure as failure:
            if not self._precedes_setup(failure):
                self.module.fail_json(msg=str(failure), **self.result)
            self.module.warn("this host is not in a cluster yet, so the check assumes an empty cluster")
            self.result["changed"] = self.params.get("state") not in ("absent", "active")
        self.module.exit_json(**self.result)
