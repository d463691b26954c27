"""The Backups view. The simulated cluster cannot make a backup; the lab test backup-page has those that succeed."""
import os
import shutil

from simulated import THREE, ready  # noqa: F401 (for run)

INDEX = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../compat/3d94991f/replica.json")


def test_the_open_backups_view_shows_a_failed_manual_backup_to_a_viewer(page):
    cluster = page.new_cluster(THREE)
    page.open("/backups", user="olga")
    page.see("never 4", ".counts")
    cluster.sh("! clusterctl vm backup spare --to /mnt/typo")
    page.see("failed 1", ".counts")
    page.see("'/mnt/typo' does not exist", page.card("Backups of all VMs"))
    assert page.asked("vm", "show") == [] and not page.all("[name=directory]")


def test_a_typed_backup_directory_lists_the_vms_of_another_cluster(page):
    cluster = page.new_cluster(THREE)
    folder = cluster.path("/mnt/my backups/web1-00000000-0000-4000-8000-000000000001")
    os.makedirs(folder)
    shutil.copy(INDEX, folder)
    page.open("/backups")
    page.until("the field", lambda: page.all("[name=directory]"))[0].send_keys("/mnt/my backups\n")
    page.see("not in the cluster", page.card("VMs"))
    page.click("Restore", page.card("Recovery points"))
    page.see("/mnt/my backups/web1-00000000-0000-4000-8000-000000000001", "dialog .line")
