/* field_texts.js - the wording of the fields that a form shows first. Other fields use clusterctl's help. */

/** @typedef {[label: string, help?: string, example?: string]} FieldText */

/** @type {FieldText} */
const START = ["Start the VM afterwards"];
/** @type {FieldText} */
const ADDRESS = ["Static address", "Set through cloud-init. Leave it empty for DHCP.",
    "10.0.0.15/24,gateway=10.0.0.1,dns=10.0.0.53"];
/** @type {FieldText} */
const INTERVAL = ["Interval", "The most data that a failover can lose.", "5m"];
/** @type {FieldText} */
const POINTS = ["Recovery points", "Hourly, besides the latest state."];
/** @type {FieldText} */
const SCHEDULE = ["Backup schedule", "Also 'weekly Sat 02:00', 'every 6h' or 'none'.", "daily 02:00"];
/** @type {FieldText} */
const BACKUP_DIRECTORY = ["Backup directory", "It must be mounted on every node."];
/** @type {FieldText} */
const KEPT_POINTS = ["Recovery points", "Older ones are deleted."];

/** @type {Record<string, Record<string, FieldText>>} by command and field ID */
export const FIELD_TEXTS = {
    "cluster shutdown": {"--by": ["Hosts off within", "Such as 5m. Guests that are too slow are killed."]},
    "disarm": {"--for": ["Resume after", "Such as 30m or 2h."]},
    "option set": {
        "no_quorum=": ["Without quorum", "What an isolated node does with its VMs."],
        "spare_nodes=": ["Spare nodes", "Capacity is reserved for this many node failures."],
        "make_room=": ["Make room", "Whether less important VMs are moved or stopped when capacity is short."],
        "backup=": SCHEDULE,
        "backup_to=": BACKUP_DIRECTORY,
        "backup_keep=": KEPT_POINTS,
        "balance=": ["Load balancing", "'ask' proposes migrations, and 'auto' performs them."],
        "default_volume=": ["Default volume", "For new VMs and replicas."],
    },
    "node drain": {"--blocked": ["If a VM cannot move", "Leave it, use quick migration, or restart it elsewhere."]},
    "node resume": {"--failback": ["Move VMs back", "'later' means during the cluster's quiet hours."]},
    "node set": {
        "zone=": ["Zone", "The room, rack or power feed that the node can fail with."],
        "migration=": ["Live migration", "With 'off', VMs use quick migration to and from this node."],
        "default_volume=": ["Default volume", "For VMs that are imported or restored here."],
        "wake=": ["Wake-on-LAN address", "A MAC address. Without one, the fence devices wake the node."],
    },
    "cluster join": {"1": ["Host", "Its name or address."]},
    "drill": {"1": ["Nodes"], "--at": ["Start at", "Such as Sat 22:00.", "now"]},
    "quorum witness": {"2": ["Location", "A volume, or the path of a LUN."]},
    "network add": {"--role": ["Roles"], "--limit": ["Bandwidth limit", "For all migrations, such as 500M."]},
    "role add": {"--vms": ["VMs", "With the level operate or own: patterns such as web*,db1.", "all"],
        "--memory": ["Memory quota"], "--cpus": ["vCPU quota"], "--disk": ["Disk quota"]},
    "fence add": {
        "--agent": ["Fence agent", "", "fence_ipmilan"],
        "--nodes": ["Fenced nodes"],
        "2": ["Parameters", "The agent's parameters, without the password.", "ip=10.0.9.1 username=admin"],
        "--from-file": ["Password", "With password=-, you are asked for it in the next step.", "password=-"],
    },
    "vm create": {
        "--image": ["Disk image", "A cloud image or template, which is copied."],
        "--iso": ["Installation ISO", "Instead of a disk image. The VM gets an empty disk."],
        "--os": ["Operating system", "Selects the virtual hardware."],
        "--memory": ["Memory", "The default for Windows is 4G.", "2G"],
        "--cpus": ["vCPUs", "", "2"],
        "--disk": ["Disk size", "With an ISO 20G, or for Windows 64G.", "as the image"],
        "--storage": ["Volume"],
        "--network": ["Network"],
        "--address": ADDRESS,
        "--ssh-key": ["SSH public key", "Paste a key, or name a file on this host.", "ssh-ed25519 AAAA…"],
        "--start": START,
    },
    "vm import": {
        "1": ["File or URL", "An OVA, OVF, VMX or disk image."],
        "--name": ["Name", "", "the VM's old name"],
        "--storage": ["Volume"],
        "--network": ["Network", "One bridge for all adapters, or OLD=NEW for each old network."],
        "--start": START,
    },
    "vm add": {
        "1": ["Domain", "The name of a libvirt VM, or a domain XML file."],
        "--from": ["Current host", "A node, or the libvirt URI of another host."],
        "--storage": ["Volume", "The disks are moved there."],
        "--start": START,
    },
    "vm restore": {
        "1": ["Backup directory"],
        "--name": ["Name"],
        "--point": ["Recovery point", "Such as 2026-01-31 14:00, or 2h for two hours ago.", "the latest"],
        "--volume": ["Volume"],
    },
    "vm stop": {
        "--save": ["Save the memory", "The next start continues where the guest left off."],
        "--force": ["Power off", "The guest does not shut down, and may lose data."],
    },
    "vm start": {"--node": ["Node"]},
    "vm migrate": {"--to": ["Target node"], "--storage": ["Target volume"]},
    "vm set": {
        "memory=": ["Memory", "Such as 512M or 4G."],
        "cpus=": ["vCPUs"],
        "priority=": ["Restart priority", "With 'none', the VM is not restarted after a failure."],
        "tags=": ["Tags", "Separated by commas.", "web,prod"],
        "add_tags=": ["Add tags", "Separated by commas."],
        "remove_tags=": ["Remove tags"],
        "notes=": ["Notes"],
        "backup=": SCHEDULE,
        "backup_to=": BACKUP_DIRECTORY,
        "backup_keep=": KEPT_POINTS,
    },
    "vm clone": {"2": ["Name"], "--storage": ["Volume"], "--address": ADDRESS, "--start": START},
    "vm rename": {"2": ["New name"]},
    "vm remove": {"--disks": ["Delete its disks"]},
    "vm boot-order": {"2": ["Devices", "The firmware tries the selected devices from top to bottom."]},
    "vm disk add": {
        "2": ["Size", "", "50G"], "--image": ["Image", "A file to convert."], "--storage": ["Volume"],
    },
    "vm disk attach": {"2": ["Image", "A file or block device on a volume."]},
    "vm disk resize": {"3": ["New size", "Or the increase, such as +10G.", "50G"]},
    "vm disk limit": {
        "--bandwidth": ["Bytes per second", "Such as 100M.", "no limit"],
        "--iops": ["Requests per second", "", "no limit"],
    },
    "vm media insert": {"2": ["ISO image"]},
    "vm nic add": {"2": ["Network", "A bridge or libvirt network."]},
    "vm snapshot add": {"2": ["Name"], "--description": ["Description"]},
    "vm backup": {"--to": ["Directory", "", "that of the schedule"]},
    "volume add": {
        "--source": ["Location", "The same on every node.", "nas:/export/vms"],
        "--type": ["Type", "Shared files, block devices, network disks, or a file system on one node at a time."],
    },
    "volume set": {
        "zone=": ["Zone", "The zone that the storage fails with."],
        "limit=": ["Bandwidth limit", "For each move of disks to this volume, such as 100M."],
        "source=": ["Location", "After the files were copied there. First stop the volume's VMs."],
    },
    "volume upload": {"--name": ["File name"], "--storage": ["Volume"]},
    "volume drain": {"--to": ["Target volume"]},
    "network vlan add": {
        "1": ["Name", "Of the bridge that VMs use.", "dmz"],
        "--id": ["VLAN ID", "1 to 4094"],
        "--parent": ["Parent interface", "It carries the tagged frames on every node.", "bond1"],
        "--force": ["Accept guests on the parent", "They can enter the VLAN by tagging their frames."],
    },
    "rule add": {"--possible": ["Allowed nodes"], "--preferred": ["Preferred nodes"]},
    "site add": {
        "--address": ["Addresses", "Of the site's nodes."],
        "--key": ["Pairing key", "The other cluster shows it when it accepts this site."],
    },
    "site accept": {"1": ["Name", "For the other cluster."], "--volume": ["Volume", "It stores the replicas."]},
    "replica add": {"--to": ["Site"], "--every": INTERVAL, "--points": POINTS},
    "replica set": {"--every": INTERVAL, "--points": POINTS, "--limit": ["Bandwidth limit", "Such as 10M, or 'none'."]},
    "alert add": {
        "--mail": ["Mail address", "Needs sendmail on the hosts."],
        "--webhook": ["Webhook URL", "Instead of mail. The URL is a secret, and is not shown again."],
        "--program": ["Program", "Instead of mail or a webhook. It runs for each notification."],
        "--kind": ["Events"],
    },
    "update": {
        "1": ["Nodes"],
        "--reboot": ["Reboot", "'auto' reboots a host if its update needs that."],
        "--at": ["Start at", "Such as Sat 22:00.", "now"],
    },
};
