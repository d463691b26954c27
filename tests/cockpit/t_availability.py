"""The view Availability, on a simulated cluster."""
from simulated import THREE, ready  # noqa: F401 (for run)


def test_a_crash_is_shown_for_its_vm_and_tag(page):
    cluster = page.new_cluster(THREE + "clusterctl vm set web2 tags=shop; clusterctl vm set db1 tags=data")
    page.open("/availability")
    page.see("shop", "[aria-label=Tags]")
    cluster.order("off node3")
    page.see("its node failed", "[aria-label=Outages]")
    assert len(page.all("[aria-label=Tags] rect.unplanned")) == 1
    next(option for option in page.all("[name=tag] option") if option.text == "data").click()
    page.until("only that tag's VM", lambda: len(page.all("[aria-label=VMs] tbody tr")) == 1)
    page.see("100.000%", "[aria-label=VMs]")
    assert not page.all("rect.unplanned")
