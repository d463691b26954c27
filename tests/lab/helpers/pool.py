"""A simulated LVM volume group that all lab hosts share and can change (see host/lvm)."""

import json
import pathlib
import shutil

from san import San
from trial import HERE, check, run

from lablib.loop import Disk

SIZE = 512 << 20
GARBAGE = 64 << 20
PLANT = """set -e
mkdir -p "/dev/$1" /run/lvm
mount -t tmpfs none "/dev/$1"
echo "/dev/$1.pool" >/run/lvm/pool
for program in vgs lvs lvcreate lvextend lvremove lvchange; do ln -sf "$2" "/run/lvm/$program"; done
mount --bind /run/lvm /usr/local/sbin"""


class Pool(San):
    """Its disk holds what others have left there: a new volume is not empty."""

    def __enter__(self):
        super().__enter__()
        self.pool = pathlib.Path(f"{self.source}.pool")
        (self.pool / "lv").mkdir(parents=True)
        image = self.trial.lab.dir / "pool.img"
        with open(image, "wb") as file:
            file.write(b"left by others\n\n" * (GARBAGE // 16))
            file.truncate(SIZE)
        name = "pool"
        self.add(name, image)
        (self.pool / "disk").write_text(f"{Disk(image).device()} {SIZE}", encoding="ascii")
        for host in self.trial.lab.hosts:
            self.plant(host)
        return self

    def plant(self, host):
        """HOST gets LVM; again after each boot."""
        self.show(host, "pool")
        host.run("sh", "-c", PLANT, "sh", self.source.name, HERE.parent / "host/lvm")

    def volumes(self):
        return sorted(path.name for path in self.pool.glob("lv/*"))

    def active(self, host):
        """The logical volumes that are active there."""
        return sorted(path.name for path in host.file(self.source).iterdir())

    def __exit__(self, *error):
        for path in self.pool.glob("lv/*"):
            device = json.loads(path.read_text(encoding="ascii"))["device"]
            pathlib.Path(device).chmod(0o660)
            run("losetup", "--detach", device, check=False)
        violated = (self.pool / "violated").exists()
        shutil.rmtree(self.pool)
        super().__exit__(*error)
        check(not violated, "D6: two hosts have changed the group at once")
