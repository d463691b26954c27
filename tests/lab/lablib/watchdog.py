"""Simulates a host's watchdog with a FIFO. If no byte arrives in time, it resets the host.

watchdog.py LAB-POWER HOST-DIR MS
"""

import os
import pathlib
import select
import subprocess
import sys
import time


def pid(host):
    """The host's PID 1: another one has another power supply's watchdog, which has forgotten all."""
    try:
        return (host / "pid").read_text(encoding="ascii")
    except FileNotFoundError:
        return None


def main():
    power, host, bite_s = sys.argv[1], pathlib.Path(sys.argv[2]), int(sys.argv[3]) / 1000
    fifo = os.open(host / "conf/watchdog", os.O_RDWR)
    armed, petted = None, 0.0
    while True:
        left = petted + bite_s - time.monotonic() if armed else None
        if select.select([fifo], [], [], max(left, 0) if armed else None)[0]:
            said = os.read(fifo, 4096)
            armed, petted = None if said.endswith(b"V") else pid(host), time.monotonic()
        elif armed:
            if armed == pid(host) and os.path.exists(f"/proc/{armed.strip()}/root/run/lab"):
                print(f"{time.time():.3f} not petted for {bite_s} s: reset", flush=True)
                subprocess.run([power, "chassis", host, "set", "reset", "1"], check=False)
            armed = None


if __name__ == "__main__":
    main()
