"""OpenTofu and terraform-provider-restapi. Debian has neither, so they come from conda-forge."""

import pathlib
import shutil
import sys

from .guest import CACHE
from .shell import locked, run

PACKAGES = ("opentofu", "terraform-provider-restapi=3")


def path() -> pathlib.Path:
    """The cached environment, with bin/tofu and plugins/. Skips the test if it needs micromamba and has none."""
    target = CACHE / "opentofu-1"
    CACHE.mkdir(parents=True, exist_ok=True)
    with locked(CACHE):
        if not (target / "complete").exists():
            if not shutil.which("micromamba"):
                print("skipped: OpenTofu is installed with micromamba, which is missing", flush=True)
                sys.exit(77)
            shutil.rmtree(target, ignore_errors=True)
            run("micromamba", "create", "-qy", "-p", target, "-c", "conda-forge", *PACKAGES, deadline_s=900)
            (target / "complete").touch()
    return target
