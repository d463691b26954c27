/* table_vm.c - the commands for virtual machines. */
#include "commands/table.h"

#include "core/objects/field.h"

/* clang-format off */

#define MIB      (INT64_C(1) << 20)
#define DISK_MAX (INT64_C(1) << 50)
#define IOPS_MAX INT64_C(1000000000000000) /* libvirt's limit */

/* More vCPUs need an IOMMU in the definition. */
#define HARDWARE_OPTIONS \
    {.option = "memory", .value = "SIZE", .type = ARG_BYTES, .unit = MIB, .min = 16 * MIB, \
     .max = INT64_C(1) << 44, .help = "memory size, such as 4G"}, \
    {.option = "cpus", .value = "N", .type = ARG_NUMBER, .min = 1, .max = 255, .help = "number of vCPUs"}

#define KEY_OPTION \
    {.option = "idempotency-key", .value = "KEY", .type = ARG_TEXT, \
     .help = "a unique text, such as a UUID: a repeated command with it creates nothing, and reports the first " \
             "result; not with a file to copy"}

/* The options that `vm create` and `vm clone` have in common. */
#define NEW_VM_OPTIONS \
    {.option = "linked", \
     .help = "store only the differences from the template, which then cannot be changed or removed"}, \
    {.option = "storage", .value = "VOLUME", .type = ARG_VOLUME, \
     .help = "the volume for the disks (default: the original's volume, else default_volume, else the " \
             "only volume)"}, \
    {.option = "disk", .value = "SIZE", .type = ARG_BYTES, .unit = 1, .min = MIB, .max = DISK_MAX, \
     .help = "size of the first disk, such as 20G"}, \
    HARDWARE_OPTIONS, \
    {.option = "network", .value = "BRIDGE", .type = ARG_TEXT, \
     .help = "a bridge or libvirt network for the first interface, or 'none'"}, \
    {.option = "address", .value = "ADDRESS", .type = ARG_TEXT, \
     .help = "a static address for the first interface, through cloud-init, such as " \
             "10.0.0.15/24,gateway=10.0.0.1,dns=10.0.0.53 (default: DHCP)"}, \
    {.option = "user", .value = "NAME", .type = ARG_TEXT, \
     .help = "the user that cloud-init creates for --ssh-key (default: the image's own)"}, \
    {.option = "ssh-key", .value = "FILE", .type = ARG_PATH, .many = true, \
     .help = "a file of public SSH keys that may log in, or one such key; may be repeated"}, \
    {.option = "user-data", .value = "FILE", .type = ARG_PATH, \
     .help = "user data for cloud-init, instead of --user and --ssh-key"}, \
    {.option = "priority", .value = "P", .type = ARG_WORD, .choices = "high|medium|low|none", \
     .help = "VMs with a higher priority are restarted and migrated first"}, \
    {.option = "tag", .value = "TAG", .type = ARG_TEXT, .many = true, \
     .help = "a tag for the new VM, instead of the original's; may be repeated"}, \
    {.option = "force", .help = VLAN_PARENT_HELP}, \
    {.option = "start", .help = "start the new VM"}, \
    KEY_OPTION, \
    {.option = "dry-run", .help = "only check the free space, and show the disks and the domain XML"}

#define TAG_OPTION(access) \
    {.option = "tag", .value = "TAG", .type = ARG_TEXT, .many = true, .level = (access), \
     .help = "select the VMs that have this tag, as far as your roles allow; if repeated, all of the tags"}

/* See service/vlan_guests.h. */
#define VLAN_PARENT_HELP "allow an interface on the parent bridge of a VLAN, whose guests can enter the VLAN"

/* How `vm create` and `vm import` read their FILE. */
#define SOURCE_OPTIONS \
    {.option = "checksum", .value = "DIGEST", .type = ARG_TEXT, \
     .help = "the SHA-2, SHA-1 or MD5 checksum of FILE before it is unpacked, as HEX or sha256:HEX"}, \
    {.option = "ignore-snapshots", \
     .help = "use an image even though a file beside it shows that it is only part of a disk"}
#define SOURCE_DETAILS \
    "FILE may be a link, a block device, or an HTTP or HTTPS address. It may be compressed (gzip, xz, zstd, " \
    "bzip2) or in an archive (tar, ZIP, 7-Zip). Downloads and unpacked files go to $TMPDIR or /var/tmp, also " \
    "with --dry-run. There, 1 GiB stays free, or a tenth of a file system below 10 GiB. A download uses " \
    "$https_proxy, $http_proxy, $SSL_CERT_FILE, and a password from ~/.netrc (or $NETRC) or the address.\n\n"

const struct command vm_commands[] = {
    {.name = "vm list", .level = ACCESS_VIEW, .summary = "list the VMs",
     .details = "Addresses and the operating system come from the guest agent. Memory is what the VM occupies "
                "on its host. These figures are up to a minute old.",
     .arg = {TAG_OPTION(ACCESS_VIEW),
             {.option = "node", .value = "NODE", .type = ARG_NODE, .key = "node", .level = ACCESS_VIEW,
              .help = "only the VMs that run on this node, and the stopped VMs that are assigned to it"},
             /* see cli/request/vm_subset.h */
             {.key = "only", .type = ARG_WORD, .level = ACCESS_VIEW, .choices = "down|dependent|templates"}}},
    {.name = "vm show", .level = ACCESS_VIEW,
     .summary = "show a VM's details, settings and the reason for its placement",
     .details = "The stored domain XML tracks changes to the running VM: attached devices, media, memory, "
                "vCPUs, and disk images changed by a snapshot or `virsh blockcommit --pivot`. A change is "
                "stored within a second, provided that the node has quorum. If the VM crashes before that, "
                "it restarts with its previous definition, but never from a disk that it has left.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS, .level = ACCESS_VIEW},
             {.option = "domain", .key = "xml",
              .help = "print only the domain XML; with --json or --xml, add the domain XML to the normal "
                      "output"},
             {.option = "wait-address", .level = ACCESS_VIEW,
              .help = "first wait until the guest agent reports an IP address, for --timeout or 5 minutes"},
             {.key = "brief", .type = ARG_FLAG,
              .level = ACCESS_VIEW}}}, /* omit "why", which is expensive to compute */
    {.name = "vm create",
     .summary = "create a VM from a disk image, a template or an installation medium",
     .details = "--image copies a disk image (qcow2, raw, VMDK, VHDX, VHD or VDI) to a volume, or clones a "
                "template. cloud-init gives a Linux guest the VM's name as its host name. --iso creates an "
                "empty disk, and the VM boots from the medium until a system is installed. A medium that is "
                "not on a directory volume is copied.\n\n"
                SOURCE_DETAILS
                "By default, a VM has 2 vCPUs, 2 GiB of memory, and for --iso a disk of 20 GiB; Windows gets "
                "4 GiB and 64 GiB. Its network is the one that most VMs use, or else this host's only bridge. "
                "It has the setting cpu=cluster, a serial console, a VNC socket and a channel for the guest "
                "agent. With a template, the defaults are those of the template.\n\n"
                "Ctrl-C cancels the operation and deletes its disks. It continues if clusterctl is killed. See "
                "docs/create-vms.md.",
     .local = true,
     .arg = {{.word = "NAME", .type = ARG_NAME},
             {.option = "list", .help = "only list the templates, images and networks that a new VM can use"},
             {.option = "image", .value = "FILE|TEMPLATE", .type = ARG_PATH,
              .help = "a disk image, or a template"},
             {.option = "template", .value = "VM", .type = ARG_VM, .help = "a template, even if a file has its name"},
             {.option = "iso", .value = "FILE", .type = ARG_PATH, .help = "an installation medium"},
             {.option = "os", .value = "OS", .type = ARG_WORD, .choices = "linux|windows|other",
              .help = "linux (the default, unless the image has Windows partitions): virtio devices; windows: "
                      "SATA, e1000e, Secure Boot, a TPM and the Hyper-V features; other: SATA and e1000"},
             {.option = "firmware", .value = "TYPE", .type = ARG_WORD, .choices = "bios|uefi|secure-boot",
              .help = "the firmware (default: what the image needs; else secure-boot for Windows, or bios)"},
             SOURCE_OPTIONS,
             NEW_VM_OPTIONS}},
    {.name = "vm clone",
     .summary = "copy a VM or a template",
     .details = "The clone gets a new UUID, new MAC addresses and a new cloud-init identity. It keeps the "
                "original's UEFI variables, TPM state, user data and settings, except for its application "
                "check. Media and read-only disks are shared, and snapshots are not copied.\n\n"
                "The guest may keep the original's IP addresses, so its network interfaces are disconnected, "
                "unless the original is a template. The first stays connected with --address or another "
                "--network.\n\n"
                "All disks of a running VM are read at one point in time, "
                "as for a backup. The command fails if that VM migrates, or if a stopped VM starts.\n\n"
                "Ctrl-C cancels the operation and deletes its disks. It continues if clusterctl is killed. See "
                "docs/create-vms.md.",
     .local = true,
     .arg = {{.word = "VM", .type = ARG_VM, .needed = ON_LINE},
             {.word = "NEW", .type = ARG_NAME, .needed = ON_LINE},
             NEW_VM_OPTIONS}},
    {.name = "vm import",
     .summary = "create a VM from an export of VMware or another hypervisor",
     .details = "FILE is an OVA, OVF or VMX, or a disk image (VMDK, VHDX, VHD, VDI, qcow2 or raw). The disks "
                "are copied to a volume, and the originals stay unchanged. All files that FILE refers to must "
                "be regular files in its directory or archive.\n\n"
                SOURCE_DETAILS
                "The guest gets devices like those it had, so that it boots unchanged and keeps the names of "
                "its network interfaces. A single disk image gets 2 vCPUs and 2 GiB of memory (Windows: 4 "
                "GiB), and the firmware that its partitions suggest.\n\n"
                "The changes of virt-v2v also need temporary space. Ctrl-C cancels the import. See "
                "docs/from-vmware.md.\n\n"
                "Experimental: --from with --warm copies a running VM from an ESXi host to a directory volume, "
                "using snapshots. This needs an NFS datastore, because ESXi usually locks all disks of a running VM "
                "on VMFS. Repeat the command to copy further changes. --finish shuts the VM down there, "
                "copies the rest and unregisters it. Only then is the VM added, and started if it was running. "
                "The options of the earlier commands still apply. --cancel deletes the copy and the import's "
                "snapshots.\n\n"
                "clusterctl vm import erp1.ova --network 'VM Network=br0' --start",
     .local = true,
     .arg = {{.word = "FILE", .type = ARG_PATH},
             {.option = "name", .value = "NAME", .type = ARG_NAME,
              .help = "the VM's name (default: derived from its old name)"},
             {.option = "storage", .value = "VOLUME", .type = ARG_VOLUME,
              .help = "the volume for the disks (default: default_volume, else the only volume)"},
             {.option = "network", .value = "OLD=NEW,…", .type = ARG_TEXT, .many = true,
              .help = "the bridge or libvirt network for the old network OLD, or for the adapter '#N'; 'none' "
                      "omits the interface. NEW alone applies to all other adapters, but to an isolated one "
                      "only if it is the VM's only adapter"},
             HARDWARE_OPTIONS,
             {.option = "os", .value = "OS", .type = ARG_WORD, .choices = "linux|windows|other",
              .help = "the guest's operating system, if it is not recognized"},
             {.option = "firmware", .value = "TYPE", .type = ARG_WORD, .choices = "bios|uefi|secure-boot",
              .help = "the firmware, if it is not recognized"},
             {.option = "bus", .value = "BUS", .type = ARG_WORD, .choices = "scsi|sata|virtio|ide",
              .help = "attach all disks to this bus; scsi is VMware's pvscsi, unless the VM had virtio-scsi"},
             {.option = "boot-disk", .value = "N", .type = ARG_NUMBER, .min = 1, .max = 64,
              .help = "boot from this disk, counted from 1 (default: the file's choice, else a bootable one)"},
             {.option = "vm", .value = "NAME", .type = ARG_TEXT,
              .help = "one VM of a vApp: its name, its ID, or its position as '#N'"},
             {.option = "configuration", .value = "ID", .type = ARG_TEXT,
              .help = "one of an appliance's sizes; --dry-run lists them"},
             {.option = "property", .value = "KEY=VALUE", .type = ARG_TEXT, .many = true,
              .help = "set an OVF property of an appliance; may be repeated"},
             {.option = "from-file", .value = "KEY=FILE", .type = ARG_PAIRS, .many = true,
              .help = "read a property's value from FILE ('-': standard input), to keep a password off the "
                      "command line; may be repeated"},
             SOURCE_OPTIONS,
             {.option = "virtio",
              .help = "use the faster virtio devices; unless the guest is Debian, Ubuntu or FreeBSD, "
                      "virt-v2v adds the drivers"},
             {.option = "virt-v2v", .help = "like --virtio, but run virt-v2v for any guest"},
             {.option = "priority", .value = "P", .type = ARG_WORD, .choices = "high|medium|low|none",
              .help = "VMs with a higher priority are restarted and migrated first"},
             {.option = "start", .help = "start the new VM"},
             {.option = "from", .value = "URI", .type = ARG_TEXT,
              .help = "with --warm: a VM on an ESXi host, as ssh://[USER@]HOST[:PORT]/VM"},
             {.option = "warm", .help = "copy the VM while it keeps running (experimental)"},
             {.option = "finish", .value = "NAME", .type = ARG_NAME, .help = "complete this warm import"},
             {.option = "cancel", .value = "NAME", .type = ARG_NAME, .help = "cancel this warm import"},
             {.option = "force", .help = VLAN_PARENT_HELP "; with --cancel: delete the copy even if the "
                                         "ESXi host fails"},
             {.option = "dry-run",
              .help = "only check the files and the free space, and show the disks and the domain XML"}}},
    {.name = "vm add",
     .summary = "put a VM under cluster control, from a domain XML file or from libvirt",
     .details = "FILE is a libvirt domain XML, as printed by `virsh dumpxml --inactive VM` or `virt-install "
                "--print-xml`; '-' reads standard input. With --from NODE, the VM is taken from that node's "
                "libvirt, running or stopped. Its disks must be on shared volumes and use cache='none' or "
                "'directsync'. With --storage, disks on NODE's local storage are first copied to that volume, "
                "and the originals are kept. In that case, run the command on NODE.\n\n"
                "A running VM keeps running. From then on only the cluster starts the VM, so its libvirt "
                "definition and autostart flag are removed on every online host. An offline host that boots "
                "with such a definition could start the VM a second time. Remove the definition on that host "
                "first (`virsh undefine --keep-nvram --keep-tpm VM`).\n\n"
                "The domain XML is adapted where the cluster requires it, and each change is printed. "
                "virt-install may print two XML documents. If the disk is empty and the installation medium "
                "exists, the first is used to install the guest. The second is used for normal starts. "
                "docs/vms.md lists the adaptations.\n\n"
                "With --from URI (qemu+ssh://HOST/system), the VM and its disks are migrated from a libvirt "
                "host outside the cluster, live if the VM is running. The VM is then undefined on that host. "
                "Memory and disks travel encrypted, except with a qemu+tcp URI or --unencrypted. "
                "Disks that are already on a cluster volume are used in place. "
                "Once it runs in the cluster, its old disks are deleted, unless another VM or image on that "
                "host may use them. Disks that are kept are listed. If the migration fails, the VM stays on "
                "that host.",
     .arg = {{.word = "FILE|VM", .type = ARG_FILE, .key = "xml", .needed = ALWAYS},
             {.option = "from", .value = "NODE|URI", .type = ARG_NODE, .root = true,
              .help = "add an existing libvirt VM (given by name or UUID) from NODE, or from a host outside "
                      "the cluster at URI"},
             {.option = "storage", .value = "VOLUME", .type = ARG_VOLUME, .key = "storage",
              .help = "with --from: the volume for the VM's disks (default with a URI: default_volume of the "
                      "node given with --to, or of the cluster)"},
             {.option = "to", .value = "NODE", .type = ARG_NODE, .key = "to",
              .help = "with --from URI: the target node (default: chosen by the cluster)"},
             {.option = "network", .value = "OLD=NEW,…", .type = ARG_PAIRS, .many = true, .key = "networks",
              .help = "with --from URI: map networks or bridges of the source host (OLD) to those of the "
                      "cluster (NEW)"},
             {.option = "limit", .value = "RATE", .type = ARG_RATE, .key = "limit",
              .help = "with --from: bandwidth limit, such as 100M (MiB/s), 1G or 800Mbit/s"},
             {.option = "keep", .help = "with --from URI: keep the old disks on the source host"},
             {.option = "unencrypted", .key = "unencrypted",
              .help = "with --from URI: send memory and disks unencrypted"},
             {.option = "name", .value = "NAME", .type = ARG_NAME, .key = "name",
              .help = "use this name instead of the name in the domain XML"},
             {.option = "priority", .value = "P", .type = ARG_WORD, .choices = "high|medium|low|none",
              .help = "VMs with a higher priority are restarted and migrated first (default: medium); with "
                      "'none', the VM is never restarted automatically"},
             {.option = "host-cache",
              .help = "allow cache modes that use the host's page cache; the VM cannot be live-migrated, and "
                      "a host crash loses writes that the guest has not flushed"},
             {.option = "force", .key = "force", .help = VLAN_PARENT_HELP},
             {.option = "start", .key = "start", .help = "start the VM after adding it"},
             {.key = "from_uri", .type = ARG_TEXT}, /* set by --from */
             {.key = "shared", .type = ARG_PAIRS}, /* images of an imported VM that are already on a volume */
             {.key = "saved", .type = ARG_NUMBER}, /* ID of the VM's saved memory, sent by another site */
             {.key = "images", .type = ARG_TEXT}, /* overlay images that the operator has accepted (D10) */
             {.key = "linked_to", .type = ARG_VM}, /* the template whose disks "images" lists as backing files */
             {.key = "check", .type = ARG_FLAG}, /* see service/definition_check.h */
             {.key = "install", .type = ARG_FLAG}, /* the XML has an installation and a final definition */
             /* the VM settings that clusterctl derives from --priority and --host-cache: */
             {.key = "set", .type = ARG_SETTINGS}}},
    {.name = "vm remove",
     .summary = "remove a stopped VM from the cluster",
     .details = "The VM's domain XML and settings are deleted. By default, its disks are kept. To keep the domain XML, "
                "save it first (`clusterctl vm show --domain VM`). Asks for confirmation.\n\n"
                "With --disks, the images that only this VM writes to are listed and then deleted, with their "
                "snapshots and the firmware state. Media, backing files, shared disks, and block devices or "
                "network disks that the cluster did not create are always kept.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.option = "disks", .key = "disks", .help = "also delete the VM's own disks"},
             {.option = "dry-run", .help = "with --disks: only show which images would be deleted"}}},
    {.name = "vm rename",
     .summary = "give a stopped VM another name",
     .details = "The VM keeps its rules, snapshots, firmware state, backups and replica. Its files and the "
                "guest's host name do not change. The command lists the roles that gain or lose the VM. A "
                "replicated VM is renamed only after its replica site has acknowledged the new name.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.word = "NEW", .type = ARG_NAME, .key = "to", .needed = ALWAYS},
             {.key = "announce", .type = ARG_FLAG}}}, /* see core/vm/rename.h */
    {.name = "vm boot-order",
     .summary = "choose the devices that a VM boots from",
     .details = "DEVICE is a disk or drive such as vda, or an interface's MAC address or network. The firmware "
                "tries them in this order. A running VM uses the order from its next cold start.",
     .local = true,
     .arg = {{.word = "VM", .type = ARG_VM, .needed = ON_LINE},
             {.word = "DEVICE…", .type = ARG_TEXT, .many = true, .needed = ON_LINE},
             {.option = "dry-run", .help = "only show the change"}}},
    {.name = "vm set",
     .summary = "change a VM's settings, memory size or number of vCPUs",
     .details = "If one change is refused, the VM gets none, but other VMs are still changed. `clusterctl vm show VM` shows the current "
                "values.\n\n"
                "Besides the keys below, memory=4G (or 4096M, or a number of MiB) and cpus=4 are accepted. "
                "So is machine=cluster, which selects the newest version of the VM's machine type that all "
                "nodes have. per_host_files=PATH,… lists the read-only files that may differ between hosts. "
                "These keys change the domain XML, like `clusterctl vm edit`.\n\n"
                "tags= replaces a VM's tags. add_tags=TAG,… and remove_tags=TAG,… keep its other tags.\n\n"
                "Taking more than half of a running VM's memory needs --yes. Without it, the change stays "
                "pending until you stop and start the VM; automatic restarts do not apply it.",
     .arg = {{.word = "VM…|--all", .type = ARG_VM, .key = "vm", .needed = IN_REQUEST},
             {.word = "KEY=VALUE…", .type = ARG_SETTINGS, .many = true, .key = "set", .needed = ON_LINE},
             {.option = "all", .help = "change all VMs"},
             TAG_OPTION(ACCESS_ADMIN),
             {.option = "dry-run", .help = "only check the values"},
             {.key = "check", .type = ARG_FLAG}, /* see service/definition_check.h */
             {.key = "confirm_memory", .type = ARG_FLAG}}},
    {.name = "vm edit",
     .summary = "edit a VM's domain XML, even while the VM is running",
     .details = "Opens the domain XML in $VISUAL, $EDITOR or the system's default editor. The result is "
                "checked and adapted as in `clusterctl vm add`. A definition that libvirt calls invalid is "
                "refused. One that only the present hosts cannot start causes a warning.\n\n"
                "Disks, media and network interfaces change immediately in a running VM, as do memory and "
                "vCPUs up to the VM's maximum. Other changes are pending until the next cold start. The "
                "command prints when each change takes effect, and `clusterctl vm show VM` lists the pending "
                "changes.\n\n"
                "Asks for confirmation if an existing disk gets a different image.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.option = "file", .value = "FILE", .type = ARG_FILE, .key = "xml", .needed = IN_REQUEST,
              .help = "read the new domain XML from FILE instead of opening an editor ('-': standard input)"},
             {.option = "discard",
              .help = "drop the pending changes; this also works after a stop, until the VM has run with them"},
             {.option = "force", .key = "force", .help = VLAN_PARENT_HELP},
             {.key = "confirm_memory", .type = ARG_FLAG}, /* set by --yes */
             {.key = "check", .type = ARG_FLAG}, /* see service/definition_check.h */
             /* hash of the definition that was edited, to detect a concurrent change */
             {.key = "was", .type = ARG_TEXT, .needed = IN_REQUEST}}},
    {.name = "vm console", .level = ACCESS_OPERATE,
     .summary = "open a VM's serial console from any node",
     .details = "Press Ctrl+] to exit. The session follows the VM when it migrates. clusterd logs who opens "
                "a console.\n\n"
                "A VM on another node is reached as for `clusterctl vm screen`. If that fails, root gets "
                "`virsh console` instead (package libvirt-clients), which exits when the VM migrates.",
     .local = true,
     .arg = {{.word = "VM", .type = ARG_VM, .needed = ON_LINE, .level = ACCESS_OPERATE},
             {.option = "force", .help = "disconnect an existing console session"},
             {.option = "stdio", .level = ACCESS_OPERATE,
              .help = "for programs: pass all bytes unchanged, until standard input ends; needs no terminal"}}},
    {.name = "vm screen", .level = ACCESS_OPERATE,
     .summary = "serve a VM's screen to a VNC viewer from any node",
     .details = "Listens on a Unix socket until Ctrl+C, and prints how to connect TigerVNC's vncviewer, also "
                "over SSH. Only you can use the socket, so no password is asked. When the VM migrates, its "
                "viewers are disconnected, and can connect again to the same socket. clusterd logs who opens "
                "a screen.\n\n"
                "The VM needs a VNC display. A VM on another node is reached on TCP port 5413, with TLS and "
                "the cluster's certificates.",
     .local = true,
     .arg = {{.word = "VM", .type = ARG_VM, .needed = ON_LINE, .level = ACCESS_OPERATE},
             {.option = "socket", .value = "PATH", .type = ARG_PATH, .level = ACCESS_OPERATE,
              .help = "create the socket at PATH instead of in /tmp"},
             {.option = "stdio", .level = ACCESS_OPERATE,
              .help = "for programs: serve one viewer on standard input and output"}}},
    {.name = "vm start", .level = ACCESS_OPERATE,
     .summary = "start VMs, or resume them from their saved state",
     .details = "Asks for confirmation if a disk may not hold the VM's latest data. This happens if the "
                "disk's file was replaced or modified while the VM was stopped. It also happens if the disk "
                "is the backing file of a newer image or of another VM's disk.",
     .arg = {{.word = "VM…|--all", .type = ARG_VM, .many = true, .key = "vm", .needed = IN_REQUEST,
              .level = ACCESS_OPERATE},
             {.option = "all", .level = ACCESS_OPERATE,
              .help = "start all stopped VMs"},
             TAG_OPTION(ACCESS_OPERATE),
             {.key = "confirm_images", .type = ARG_FLAG}, /* start even if the disks may be outdated */
             {.key = "requested_at", .type = ARG_NUMBER}, /* journal index before a command's first start */
             {.option = "node", .value = "NODE", .type = ARG_NODE, .key = "node", .level = ACCESS_OPERATE,
              .help = "start on this node (default: chosen by the cluster)"},
             {.option = "use-spare", .key = "use_spare",
              .help = "start the VM even if it needs memory that is reserved for failover (cluster option "
                      "spare_nodes)"},
             {.option = "force", .key = "force",
              .help = "start even though the replica site may have taken over the VM; you confirm that the "
                      "VM is not running at that site"}}},
    {.name = "vm stop", .level = ACCESS_OPERATE,
     .summary = "shut down VMs",
     .details = "The guest is asked to shut down. If it does not do so within the VM setting "
                "stop_timeout_ms, the VM is powered off.\n\n"
                "While that setting is at its default, a guest that is still writing to its disks gets up to "
                "30 minutes. The command then fails and leaves it running; a later power-off still completes "
                "the stop. --force ends this wait.\n\n"
                "--force also cancels the VM's operation, such as a migration. The cluster then keeps trying "
                "to power the VM off, even if the stop fails or is cancelled, until you start the VM.",
     .arg = {{.word = "VM…|--all", .type = ARG_VM, .many = true, .key = "vm", .needed = IN_REQUEST,
              .level = ACCESS_OPERATE},
             {.option = "all", .level = ACCESS_OPERATE,
              .help = "stop all VMs that are running or should be running; a VM with an operation in "
                      "progress is stopped after that operation"},
             TAG_OPTION(ACCESS_OPERATE),
             {.option = "force", .key = "force",
              .help = "power off immediately, without the VM's hook, and discard any saved state; asks for confirmation. If the VM "
                      "is still using a deleted disk image, the data in that image is lost"},
             {.option = "save", .key = "save", .level = ACCESS_OPERATE,
              .help = "save the VM's memory to its shared volume; the next start resumes from this saved "
                      "state"}}},
    {.name = "vm power", .level = ACCESS_VIEW,
     .summary = "show whether a VM is certainly off",
     .details = "The answer is 'off' only if a majority of the nodes confirms that the VM is stopped, has no "
                "saved state, and cannot be running on any host. Otherwise it is 'on', with the reason. The "
                "command fails without quorum. See docs/guest-clusters.md.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS, .level = ACCESS_VIEW}}},
    {.name = "vm reboot", .level = ACCESS_OPERATE,
     .summary = "shut a VM down and start it again",
     .details = "The guest is shut down as by `clusterctl vm stop`, which waits while it writes. The new start applies the VM's pending "
                "changes, on the same node if possible. The command first checks that the VM can start, and "
                "otherwise leaves it running.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS, .level = ACCESS_OPERATE},
             OVERRIDE_HOOK_OPTION,
             {.key = "check", .type = ARG_FLAG, .level = ACCESS_OPERATE}}}, /* see service/definition_check.h */
    {.name = "vm reset", .level = ACCESS_OPERATE,
     .summary = "reset a VM, like pressing its reset button",
     .details = "Data that the guest has not written to disk is lost. Asks for confirmation.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS, .level = ACCESS_OPERATE}}},
    {.name = "vm migrate", .level = ACCESS_OPERATE,
     .summary = "move VMs to another node, or their disks to another volume",
     .details = "A running VM is live-migrated. If it has the setting migration=quick, it is saved and then "
                "restored on the target node (quick migration). A stopped VM is only assigned to the target "
                "node. A VM that can be neither live-migrated nor saved is shut down and started on the "
                "target node, after confirmation or with --restart. VMs in a 'together' rule always move as "
                "a group. See docs/migration.md.\n\n"
                "--storage and --disk move the disks while the VM keeps running (storage migration). The VM "
                "then moves to another node only if you add --to. All disks switch over together, with less "
                "than a second of downtime, and the old files are deleted. Block devices that the cluster "
                "did not create are left unchanged. If VOLUME is an LVM group or a Ceph pool, the cluster "
                "creates the new disks. A LUN or an export must exist and be empty; name it with --disk "
                "DISK=VOLUME:DEVICE. Use --quick for a VM that writes faster than the new storage; the downtime is "
                "longer. At a replica site, --storage moves the VM's replica. See docs/move-disks.md.\n\n"
                "--to-host moves a running VM out of the cluster to a standalone libvirt host, with its "
                "disks, memory and definition. If both hosts share the disk files, only the memory is "
                "copied. With --dry-run, that host is checked for anything that prevents the migration.\n\n"
                "--from-host moves a VM that no cluster manages, running or stopped, and needs no clusterd. "
                "With --to-host, the VM moves between two libvirt hosts; disks that both hosts share are not "
                "copied. With only --pool, its disks move to another storage pool of the same host. Ctrl-C "
                "cancels the migration. See docs/external-hosts.md.\n\n"
                "With --to-host, memory and disks travel through SSH or with TLS, as the URI says. Only a "
                "qemu+tcp URI or --unencrypted sends them unencrypted.\n\n"
                "--to-site moves a running VM to another cluster without a reboot. Its replica at that site "
                "is created or updated first. The VM is paused while its memory is transferred; with --live, "
                "the memory is sent while the VM runs. A stopped VM stays stopped. See docs/replicas.md.",
     .arg = {{.word = "VM…", .type = ARG_VM, .many = true, .key = "vm", .needed = IN_REQUEST,
              .level = ACCESS_OPERATE},
             TAG_OPTION(ACCESS_OPERATE),
             {.option = "to", .value = "NODE", .type = ARG_NODE, .key = "to", .level = ACCESS_OPERATE,
              .help = "the target node; by default the cluster chooses one, but with --storage or --disk the "
                      "VM stays on its current node"},
             {.option = "storage", .value = "VOLUME", .type = ARG_VOLUME, .key = "storage",
              .help = "move all of the VM's files from their current shared volumes to this volume"},
             {.option = "disk", .value = "DISK=VOLUME,…", .type = ARG_PAIRS, .many = true, .key = "disks",
              .help = "move only these disks; for example, vda=fast moves disk vda to volume 'fast', and "
                      "vda=san:lun7 moves it to the existing disk 'lun7' of volume 'san'"},
             {.option = "from-host", .value = "URI", .type = ARG_TEXT,
              .help = "move a VM that no cluster manages from this libvirt host; needs --to-host or --pool"},
             {.option = "to-host", .value = "URI", .type = ARG_TEXT, .key = "to_host",
              .help = "move the VM to a libvirt host outside the cluster: qemu+ssh://HOST/system"},
             {.option = "to-site", .value = "SITE", .type = ARG_SITE, .root = true,
              .help = "move the VM to another cluster without rebooting it"},
             {.option = "network", .value = "OLD=NEW,…", .type = ARG_PAIRS, .many = true, .key = "networks",
              .help = "with --to-host or --to-site: map this cluster's networks or bridges (OLD) to the "
                      "target's (NEW)"},
             {.option = "pool", .value = "POOL", .type = ARG_TEXT, .key = "pool",
              .help = "with --to-host or --from-host: the storage pool or directory for the copied disks"},
             {.option = "unencrypted", .key = "unencrypted",
              .help = "with --to-host: send memory and disks unencrypted"},
             {.option = "live", .level = ACCESS_OPERATE,
              .help = "use only live migration; fail if it is not possible"},
             {.option = "method", .value = "METHOD", .type = ARG_WORD, .key = "method",
              .choices = "auto|single|parallel|compressed|rdma",
              .help = "how a live migration transfers the VM's memory (default: cluster option "
                      "migration_method)"},
             {.option = "quick", .level = ACCESS_OPERATE,
              .help = "save the VM and restore it on the target node (quick migration). When moving disks "
                      "(--storage or --disk): pause the VM for the last part of the disk copy"},
             {.option = "restart", .key = "restart", .level = ACCESS_OPERATE,
              .help = "allow shutting down a VM that can be neither live-migrated nor saved, to start it on "
                      "the target node; --yes does not allow this"},
             {.option = "keep", .key = "keep", .help = "keep the old files of moved disks"},
             {.option = "reuse", .key = "reuse",
              .help = "write only the changes into the files that --keep has left on the target volume; they are "
                      "lost even if the migration fails"},
             OVERRIDE_HOOK_OPTION,
             {.option = "ignore-uplink", .key = "ignore_uplink",
              .help = "also move VMs to a node where their network has no uplink, or where they would be degraded"},
             {.option = "limit", .value = "RATE", .type = ARG_RATE, .key = "limit", .level = ACCESS_OPERATE,
              .help = "bandwidth limit for copying memory or disks, such as 100M (100 MiB/s), 1G or "
                      "800Mbit/s"},
             {.option = "dry-run", .level = ACCESS_OPERATE,
              .help = "only show the plan; when moving disks, also show the required space and the estimated "
                      "time"},
             /* the request member that clusterctl derives from --live and --quick: */
             {.key = "mode", .type = ARG_WORD, .choices = "live|quick", .level = ACCESS_OPERATE},
             /* the space needed on each target volume, so that the move can be refused early */
             {.key = "bytes", .type = ARG_PAIRS},
             {.key = "check", .type = ARG_FLAG}}}, /* --dry-run with --to-host */
    {.name = "vm snapshot add", .level = ACCESS_OPERATE,
     .summary = "take a snapshot of a running or stopped VM",
     .details = "The snapshot contains all writable disks at one instant, the UEFI variables and the TPM state, "
                "but not the memory. It is stored inside the disks, which must be qcow2 files or Ceph images, so it does not "
                "replace a backup. If the guest runs qemu-guest-agent, its file systems are briefly frozen. "
                "The default name is the date and time.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS, .level = ACCESS_OPERATE},
             {.word = "[NAME]", .type = ARG_NAME, .key = "name", .level = ACCESS_OPERATE},
             {.option = "description", .value = "TEXT", .type = ARG_TEXT, .key = "description",
              .level = ACCESS_OPERATE,
              .help = "a text to store with the snapshot"},
             {.option = "dry-run", .level = ACCESS_OPERATE,
              .help = "only show which images would get the snapshot"},
             {.key = "confirm_images", .type = ARG_FLAG}}}, /* even if the disks may be outdated (D10) */
    {.name = "vm snapshot list", .level = ACCESS_OPERATE,
     .summary = "list a VM's snapshots",
     .details = "Snapshots that were taken with virsh are listed too. The current snapshot is the one that was "
                "last taken or reverted to.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS, .level = ACCESS_OPERATE}}},
    {.name = "vm snapshot revert",
     .summary = "return a VM's disks to a snapshot",
     .details = "The default is the current snapshot. A running VM is powered off, and then boots from the "
                "reverted disks. The domain XML stays as it is. The next backup or replication reads the "
                "whole disks. Asks for confirmation.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.word = "[NAME]", .type = ARG_TEXT, .key = "name", .needed = IN_REQUEST},
             {.option = "dry-run", .help = "only show which images would be reverted"},
             {.key = "confirm_images", .type = ARG_FLAG}}},
    {.name = "vm snapshot remove",
     .summary = "delete a snapshot",
     .details = "The VM's current data and its other snapshots do not change. Asks for confirmation.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.word = "NAME", .type = ARG_TEXT, .key = "name", .needed = ALWAYS},
             {.option = "dry-run", .help = "only show which images would lose the snapshot"},
             {.key = "confirm_images", .type = ARG_FLAG}}},
    {.name = "vm disk add",
     .summary = "give a VM an empty disk, or a copy of an image",
     .details = "SIZE is a size such as 50G. With --image, it is optional and enlarges the copy. A running VM gets "
                "a virtio or SCSI disk immediately, and a SATA disk at its next cold start.",
     .local = true,
     .arg = {{.word = "VM", .type = ARG_VM, .needed = ON_LINE},
             {.word = "SIZE", .type = ARG_BYTES, .min = 1, .max = DISK_MAX},
             {.option = "image", .value = "FILE", .type = ARG_PATH,
              .help = "a raw, qcow2, VMDK, VHDX, VHD or VDI image to convert, as for `clusterctl vm create`"},
             SOURCE_OPTIONS,
             {.option = "storage", .value = "VOLUME", .type = ARG_VOLUME,
              .help = "the volume for the disk (default: that of the VM's first disk)"},
             {.option = "bus", .value = "BUS", .type = ARG_WORD, .choices = "virtio|scsi|sata",
              .help = "how the disk is attached (default: like the VM's first disk)"},
             KEY_OPTION,
             {.option = "dry-run", .help = "only show the disk, and check the free space"}}},
    {.name = "vm disk attach",
     .summary = "attach an existing disk to a VM",
     .details = "IMAGE is a file on a volume, or a block device or Ceph image of a volume, such as one that "
                "`clusterctl vm disk remove` has kept. It must not belong to another VM, a backup or a replica. "
                "For formats other than raw and qcow2, use `clusterctl vm disk add VM --image FILE`.",
     .local = true,
     .arg = {{.word = "VM", .type = ARG_VM, .needed = ON_LINE},
             {.word = "IMAGE", .type = ARG_PATH, .needed = ON_LINE},
             {.option = "format", .value = "FORMAT", .type = ARG_WORD, .choices = "qcow2|raw",
              .help = "the image's format (default: qcow2 for a file named *.qcow2, raw for *.raw and for what "
                      "is not a file)"},
             {.option = "bus", .value = "BUS", .type = ARG_WORD, .choices = "virtio|scsi|sata",
              .help = "how the disk is attached (default: like the VM's first disk)"},
             {.option = "dry-run", .help = "only show the change"}}},
    {.name = "vm disk limit",
     .summary = "limit the I/O of a VM's disk",
     .details = "DISK is a name such as vda. Each limit covers reads and writes together, and replaces separate "
                "limits for them. A running VM gets the limits immediately.",
     .local = true,
     .arg = {{.word = "VM", .type = ARG_VM, .needed = ON_LINE},
             {.word = "DISK", .type = ARG_TEXT, .needed = ON_LINE},
             {.option = "bandwidth", .value = "RATE", .type = ARG_RATE,
              .help = "bytes per second, such as 100M; 'none' removes the limit"},
             {.option = "iops", .value = "N", .type = ARG_NUMBER, .max = IOPS_MAX,
              .help = "requests per second; 0 removes the limit"},
             {.option = "dry-run", .help = "only show the change"}}},
    {.name = "vm disk resize",
     .summary = "enlarge a disk of a running or stopped VM",
     .details = "DISK is a name such as vda. SIZE is the new size, such as 50G, or the increase, such as +10G. "
                "Files, logical volumes and Ceph images are enlarged. A LUN must first be enlarged on its "
                "storage. Partitions and file systems in the guest do not change.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.word = "DISK", .type = ARG_TEXT, .key = "name", .needed = ALWAYS},
             {.word = "SIZE", .type = ARG_BYTES, .min = 1, .max = DISK_MAX, .relative = true, .needed = ON_LINE},
             {.option = "dry-run", .help = "only show which image would be enlarged"},
             {.key = "bytes", .type = ARG_NUMBER, .needed = IN_REQUEST},
             {.key = "relative", .type = ARG_FLAG}, /* `bytes` is the increase */
             {.key = "confirm_images", .type = ARG_FLAG}}},
    {.name = "vm disk remove",
     .summary = "detach a disk or drive from a VM",
     .details = "DISK is a name such as vdb. Its image is kept. If the guest does not release the disk, it "
                "stays attached until the VM stops. Asks for confirmation.",
     .local = true,
     .arg = {{.word = "VM", .type = ARG_VM, .needed = ON_LINE},
             {.word = "DISK", .type = ARG_TEXT, .needed = ON_LINE},
             {.option = "dry-run", .help = "only show the change"}}},
    {.name = "vm media insert",
     .summary = "insert an ISO image into a VM's CD drive",
     .details = "FILE must be on a cluster volume. A VM without a CD drive gets one at its next cold start.",
     .local = true,
     .arg = {{.word = "VM", .type = ARG_VM, .needed = ON_LINE},
             {.word = "FILE", .type = ARG_PATH, .needed = ON_LINE},
             {.option = "drive", .value = "DRIVE", .type = ARG_TEXT,
              .help = "use this drive, such as sda, and replace its medium (default: the first empty one)"},
             {.option = "dry-run", .help = "only show the change"}}},
    {.name = "vm media eject",
     .summary = "eject the medium from a VM's CD drive",
     .local = true,
     .arg = {{.word = "VM", .type = ARG_VM, .needed = ON_LINE},
             {.option = "drive", .value = "DRIVE", .type = ARG_TEXT,
              .help = "the drive, such as sda; needed if several hold a medium"},
             {.option = "dry-run", .help = "only show the change"}}},
    {.name = "vm nic add",
     .summary = "add a network interface to a VM",
     .details = "NETWORK is the name of a bridge or libvirt network. If this host does not have it, write "
                "bridge:NAME or network:NAME.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.word = "NETWORK", .type = ARG_TEXT, .key = "network", .needed = ALWAYS},
             {.option = "model", .value = "MODEL", .type = ARG_WORD, .key = "model", .choices = NIC_MODELS,
              .help = "the emulated card (default: like the VM's first interface, or virtio)"},
             {.option = "mac", .value = "ADDRESS", .type = ARG_TEXT, .key = "mac",
              .help = "the MAC address (default: generated)"},
             {.option = "force", .key = "force", .help = VLAN_PARENT_HELP},
             {.option = "dry-run", .help = "only show the change"},
             {.key = "check"}}},
    {.name = "vm nic link",
     .summary = "connect or disconnect a VM's network interface",
     .details = "Name the interface by its MAC address, or by its bridge or network. With 'down', the guest sees "
                "an unplugged cable.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.word = "MAC|NETWORK", .type = ARG_TEXT, .key = "interface", .needed = ALWAYS},
             {.word = "STATE", .type = ARG_WORD, .choices = "up|down", .key = "state", .needed = ALWAYS},
             {.option = "dry-run", .help = "only show the change"},
             {.key = "check"}}},
    {.name = "vm nic remove",
     .summary = "remove a network interface from a VM",
     .details = "Name the interface by its MAC address, or by its bridge or network. If the guest does not "
                "release the interface, it stays attached until the VM stops.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS},
             {.word = "MAC|NETWORK", .type = ARG_TEXT, .key = "interface", .needed = ALWAYS},
             {.option = "dry-run", .help = "only show the change"},
             {.key = "check"}}},
    {.name = "vm backup", .level = ACCESS_OPERATE,
     .summary = "back up a running or stopped VM to a directory",
     .details = "The VM's node makes the backup, so DIR must be mounted there. The "
                "first backup is full; later backups to the same directory are incremental. Each backup is a "
                "recovery point for `clusterctl vm restore`. It contains all disks at one point in time, the "
                "domain XML, the UEFI variables and the TPM state. The disks are stored as standard qcow2 "
                "images in DIR/NAME-UUID.\n\n"
                "If the VM is busy, the command waits for up to 10 minutes, or for --timeout. The backup "
                "continues if the command is interrupted or killed; use --cancel or `clusterctl ops cancel` to end "
                "it. For regular "
                "backups, set backup and backup_to for the VM or the cluster. See docs/backups.md.",
     .arg = {{.word = "VM…|--all", .type = ARG_VM, .many = true, .key = "vm", .needed = IN_REQUEST,
              .level = ACCESS_OPERATE},
             {.option = "all", .level = ACCESS_OPERATE, .help = "back up all VMs that your roles allow, one at a time"},
             TAG_OPTION(ACCESS_OPERATE),
             {.option = "to", .value = "DIR", .type = ARG_PATH, .key = "to",
              .help = "an existing directory (default: the VM setting backup_to)"},
             {.option = "keep", .value = "N", .type = ARG_NUMBER, .key = "keep",
              .help = "number of recovery points to keep, up to 255 (default: backup_keep in backup_to; "
                      "elsewhere the same as the previous backup, or 7 in a new directory)"},
             {.option = "cancel", .key = "cancel", .level = ACCESS_OPERATE,
              .help = "cancel the VM's manual backup"},
             OVERRIDE_HOOK_OPTION,
             {.option = "list", .level = ACCESS_OPERATE,
              .help = "only list the recovery points that backup_to held after the last backup; without a VM, "
                      "list the backup state of all VMs and the known directories, which needs only the level view"},
             {.option = "dry-run", .level = ACCESS_OPERATE,
              .help = "only show the node and the directory"}}},
    {.name = "vm restore",
     .summary = "restore a VM from a backup",
     .details = "The disks are restored as new files, logical volumes or Ceph images, "
                "and the VM is added to the cluster but not "
                "started. Existing files are never overwritten. If the VM still exists, use --name "
                "to restore the backup as a separate VM. The network interfaces of this copy are initially "
                "disconnected.\n\n"
                "--replace gives the restored disks and firmware state to the existing VM, which must be "
                "stopped. It keeps its name, rules, settings, replica and other devices. Disks that were added "
                "after the recovery point are detached. The old disks keep their snapshots, and remain until "
                "you delete them.",
     .local = true,
     .arg = {{.word = "DIR", .type = ARG_PATH, .needed = ON_LINE},
             {.option = "name", .value = "NAME", .type = ARG_NAME, .help = "restore the VM under this name"},
             {.option = "replace", .help = "return the existing VM to the recovery point; asks for confirmation"},
             {.option = "point", .value = "TIME", .type = ARG_TIME,
              .help = "use the last recovery point up to TIME, such as 2h (ago) or '2026-01-31 14:00' "
                      "(default: the latest)"},
             {.option = "volume", .value = "VOLUME", .type = ARG_VOLUME,
              .help = "the volume to restore the disks to (default: the volume that held the VM's first "
                      "disk, or else default_volume)"},
             {.option = "list",
              .help = "only list the VMs in DIR, including removed ones, with their recovery points and images"},
             {.option = "verify", .root = true, .help = "only check all recovery points against their checksums"},
             {.option = "force", .help = "restore what is readable of a damaged backup, and name the damaged ranges"},
             {.option = "unencrypted",
              .help = "restore the plain backup of an encrypted disk to a plain disk, if its secret is missing"},
             {.option = "hand-over", .value = "VM", .type = ARG_VM, .root = true,
              .help = "only let this VM continue the backup history in DIR, instead of its present writer; asks "
                      "for confirmation"}}},
    {.name = "vm reclaim",
     .summary = "run a VM in the cluster again when it is unknown whether its migration to an outside host "
                "succeeded",
     .details = "If a host outside the cluster stops answering during a migration to it, the cluster keeps "
                "the VM stopped until that host reports that it does not have the VM. If the host will never "
                "answer, use this command to confirm that the VM is not running on it. The VM then starts in "
                "the cluster from its old disks.\n\n"
                "If the VM is in fact running on that host, two copies will run at the same time, and the "
                "data written on that host is lost. To leave the VM on that host instead, use `clusterctl vm "
                "remove VM`. Asks for confirmation.",
     .arg = {{.word = "VM", .type = ARG_VM, .key = "vm", .needed = ALWAYS}}},
    {.name = NULL},
};

const struct command rule_commands[] = {
    {.name = "rule list", .level = ACCESS_VIEW, .summary = "list the placement rules"},
    {.name = "rule add",
     .summary = "add a placement rule",
     .details = "'apart' keeps the VMs on different nodes (anti-affinity). 'together' keeps them on the same "
                "node (affinity). 'owners' sets the nodes that may run the VM (--possible) and the nodes "
                "that are tried first (--preferred).\n\n"
                "'guests' declares the members of a guest cluster. They run on different nodes if possible, "
                "migrate one at a time, are never paused for as long as --heartbeat, and may share disks. "
                "Repeat the command to add members or to change the heartbeat.\n\n"
                "All rules except 'guests' and --preferred are mandatory, for automatic placement and for your commands. "
                "A rule that conflicts with another rule is refused. A running VM that violates a new rule "
                "is not moved; this command, `rule list` and `status` report it. After a VM or host crash, a "
                "VM in a 'together' rule restarts on another node if it cannot run with its group.",
     .arg = {{.fields = &rule_type},
             {.option = "all", .help = "for 'owners': give each VM such a rule"},
             TAG_OPTION(ACCESS_ADMIN)}},
    {.name = "rule remove",
     .summary = "remove a placement rule",
     .arg = {{.word = "RULE", .type = ARG_RULE, .key = "rule", .needed = ALWAYS}}},
    {.name = NULL},
};

const struct command load_commands[] = {
    {.name = "load", .level = ACCESS_VIEW,
     .summary = "show the measured load of all nodes and running VMs",
     .details = "The figures are averages over balance_window_ms. See docs/load.md.",
     .arg = {{.option = "vm", .value = "VM", .type = ARG_VM, .key = "vm", .level = ACCESS_VIEW,
              .help = "show this VM's last day, in half hours"},
             {.option = "node", .value = "NODE", .type = ARG_NODE, .key = "node", .level = ACCESS_VIEW,
              .help = "show this node's last day, in half hours"},
             {.option = "hour", .key = "hour", .level = ACCESS_VIEW,
              .help = "with --vm or --node: show the last hour, in minutes"}}},
    {.name = "balance",
     .summary = "live-migrate a VM off a node whose VMs wait for CPU or memory",
     .details = "Unlike the cluster option balance, this does not wait for the shortage to last for "
                "balance_window_ms. If no migration helps, the command says why and exits with 0.",
     .arg = {{.option = "dry-run", .help = "only show the migration and its expected gain"}}},
    {.name = "make-room",
     .summary = "make room for VMs that should run but fit on no node",
     .details = "Live-migrates other VMs, or shuts down VMs of lower priority if that is not enough or would take "
                "minutes longer. Shows the plan, and asks for confirmation. The VMs that were shut down restart "
                "when there is capacity. With the cluster option make_room=auto, the cluster does this "
                "automatically. If no plan helps, the command says why and exits with 0. See docs/make-room.md.",
     .arg = {{.option = "dry-run", .help = "only show the plan"}, {.key = "id", .type = ARG_TEXT}}},
    {.name = NULL},
};
