# Falco rules for GoQuorum, Tessera and signer pods. They do not depend on Falco's default rules.
# Pod hardening blocks most of these actions, so an alert means that one was attempted or that the hardening was removed.
# Pods are selected by a label that the container runtime reports. Admission policies deny that label on other pods.

- required_engine_version: 0.26.0

- macro: quorum_pod
  condition: (container.id != host and k8s.pod.labels contains "app.kubernetes.io/managed-by:quorum-operator")

- macro: quorum_node
  condition: (quorum_pod and container.name endswith "geth")

- macro: quorum_tessera
  condition: (quorum_pod and container.name endswith "tessera")

# The gateway, signer pods and the Tessera sidecar, which hold PINs, certificates and sessions.
- macro: quorum_signer
  condition: (quorum_pod and (container.name endswith "door" or container.name endswith "companion"))

# Start-up commands: the shell that disables core dumps before exec, and the commands that copy initial state.
- list: quorum_shells
  items: [sh, bash, dash, ash, busybox, zsh, ksh]

- list: quorum_start_programs
  items: [cat, cp, mkdir, ln, chmod, mv, rm, test, "[", sync, sleep, tini]

- list: quorum_node_programs
  items: [geth]

- list: quorum_tessera_programs
  items: [java, jspawnhelper]

# Node.js names its threads. The libuv threads read files.
- list: quorum_signer_programs
  items: [node, MainThread, libuv-worker]

- macro: quorum_spawned
  condition: (evt.type in (execve, execveat) and evt.rawres = 0)

# A container's start-up script, or a process that the script runs before exec.
- macro: quorum_starting
  condition: (proc.vpid = 1 or (proc.pname in (quorum_shells) and proc.name in (quorum_start_programs)))

- rule: Unexpected process in a GoQuorum node
  desc: A process other than geth started in a GoQuorum container. This can indicate an intrusion.
  condition: >
    quorum_spawned and quorum_node and not quorum_starting and not proc.name in (quorum_node_programs)
  output: >
    Unexpected process in a GoQuorum node (process=%proc.name command=%proc.cmdline parent=%proc.pname user=%user.uid
    namespace=%k8s.ns.name pod=%k8s.pod.name container=%container.name)
  priority: CRITICAL
  tags: [quorum, host.hids, node, process]

- rule: Unexpected process in a Tessera container
  desc: A process other than Java started in a Tessera container, which holds the keys of private payloads.
  condition: >
    quorum_spawned and quorum_tessera and not quorum_starting and not proc.name in (quorum_tessera_programs)
  output: >
    Unexpected process in a Tessera container (process=%proc.name command=%proc.cmdline parent=%proc.pname user=%user.uid
    namespace=%k8s.ns.name pod=%k8s.pod.name container=%container.name)
  priority: CRITICAL
  tags: [quorum, host.hids, tessera, process]

- rule: Unexpected process in a signing container
  desc: A process other than Node.js started in a container that holds HSM sessions.
  condition: >
    quorum_spawned and quorum_signer and not quorum_starting and not proc.name in (quorum_signer_programs)
  output: >
    Unexpected process in a signing container (process=%proc.name command=%proc.cmdline parent=%proc.pname user=%user.uid
    namespace=%k8s.ns.name pod=%k8s.pod.name container=%container.name)
  priority: CRITICAL
  tags: [quorum, host.hids, signer, process]

- rule: Terminal in a ledger pod
  desc: A terminal was opened in a ledger pod, for example with exec or attach. Admission policies allow this only with break-glass access.
  condition: >
    quorum_spawned and quorum_pod and proc.tty != 0
  output: >
    Terminal in a ledger pod (process=%proc.name command=%proc.cmdline user=%user.uid
    namespace=%k8s.ns.name pod=%k8s.pod.name container=%container.name)
  priority: CRITICAL
  tags: [quorum, host.no-remote-management, process]

# Writable volumes. All other paths are read-only.
- macro: quorum_written
  condition: >
    (fd.name startswith /data or fd.name startswith /tmp or fd.name startswith /dev/ or fd.name startswith /run/ or fd.name startswith /proc/ or
    fd.name startswith /hsm or fd.name startswith /var/lib/postgresql or fd.name startswith /var/run/postgresql)

# Directories that HSM vendors' clients write to. Override this macro if spec.module.writablePaths of an HsmSigner names
# others.
- macro: quorum_hsm_written
  condition: (fd.name startswith /opt/cloudhsm/run/ or fd.name startswith /opt/nfast/log/ or fd.name startswith /opt/nfast/sockets/)

- rule: Write outside of the volumes of a ledger pod
  desc: A file outside the container's volumes was opened for writing. This fails as long as the root file system is read-only.
  condition: >
    evt.is_open_write = true and evt.rawres >= 0 and fd.typechar = 'f' and quorum_pod and not quorum_written and not quorum_hsm_written
  output: >
    Write outside of the volumes of a ledger pod (file=%fd.name process=%proc.name command=%proc.cmdline user=%user.uid
    namespace=%k8s.ns.name pod=%k8s.pod.name container=%container.name)
  priority: CRITICAL
  tags: [quorum, host.hardened, filesystem]

- rule: Program made in a volume of a ledger pod is run
  desc: A program was run from a writable path. Ledger containers run only programs from their images.
  condition: >
    quorum_spawned and quorum_pod and (proc.exepath startswith /tmp or proc.exepath startswith /data or
    proc.exepath startswith /dev/shm or proc.exepath startswith /run/)
  output: >
    Program made in a volume of a ledger pod is run (program=%proc.exepath command=%proc.cmdline user=%user.uid
    namespace=%k8s.ns.name pod=%k8s.pod.name container=%container.name)
  priority: CRITICAL
  tags: [quorum, host.hids, process]

# Node keys, Tessera keys, and the PINs and tokens of signers.
- macro: quorum_key_file
  condition: >
    (fd.name startswith /secrets/ or fd.name startswith /run/tessera-keys or fd.name contains nodekey or fd.name startswith /etc/quorum/keys/ or
    fd.name startswith /etc/quorum/pin or fd.name startswith /etc/quorum/token or fd.name startswith /run/softhsm)

- rule: Key of a ledger pod read by another program
  desc: A key file was read by a program other than the one that uses it.
  condition: >
    evt.is_open_read = true and evt.rawres >= 0 and quorum_pod and quorum_key_file and
    not proc.name in (quorum_node_programs) and not proc.name in (quorum_tessera_programs) and not proc.name in (quorum_signer_programs) and
    not quorum_starting
  output: >
    Key of a ledger pod read by another program (file=%fd.name process=%proc.name command=%proc.cmdline user=%user.uid
    namespace=%k8s.ns.name pod=%k8s.pod.name container=%container.name)
  priority: CRITICAL
  tags: [quorum, tessera.keys, filesystem]

- macro: quorum_connects
  condition: (evt.type = connect and fd.typechar in ('4', '6') and fd.l4proto = tcp and not fd.sip in ("127.0.0.1", "::1", "0.0.0.0"))

# Peers 30303, Tessera 9000 to 9102, gateways 8443 and 9443, Postgres 5432, DNS 53, vault APIs 8200 and 443.
- list: quorum_ports
  items: [30303, 9000, 9101, 9102, 8443, 9443, 5432, 53]

- rule: Unexpected connection from a GoQuorum node
  desc: A node tried to connect to something other than its peers or its Tessera. NetworkPolicies drop such connections.
  condition: >
    quorum_connects and quorum_node and not fd.sport in (quorum_ports) and fd.sport < 30000
  output: >
    Unexpected connection from a GoQuorum node (connection=%fd.name process=%proc.name command=%proc.cmdline
    namespace=%k8s.ns.name pod=%k8s.pod.name container=%container.name)
  priority: WARNING
  tags: [quorum, host.hids, node, network]

- rule: Unexpected connection from a Tessera container
  desc: Tessera tried to connect to something other than its peers, its database or its vault.
  condition: >
    quorum_connects and quorum_tessera and not fd.sport in (quorum_ports) and not fd.sport in (443, 8200)
  output: >
    Unexpected connection from a Tessera container (connection=%fd.name process=%proc.name command=%proc.cmdline
    namespace=%k8s.ns.name pod=%k8s.pod.name container=%container.name)
  priority: WARNING
  tags: [quorum, tessera.firewall, tessera, network]

- rule: Port opened in a GoQuorum node
  desc: geth opened a port other than the peer port and the gateway's loopback ports. The gateway does not protect such a port.
  condition: >
    evt.type = bind and evt.rawres = 0 and quorum_node and fd.typechar in ('4', '6') and not fd.sport in (30303, 8545, 8546, 6060) and fd.sport > 0 and fd.sport < 32768
  output: >
    Port opened in a GoQuorum node (port=%fd.sport process=%proc.name command=%proc.cmdline
    namespace=%k8s.ns.name pod=%k8s.pod.name container=%container.name)
  priority: CRITICAL
  tags: [quorum, host.rpc-firewall, node, network]

- rule: Memory of a process in a ledger pod read by another
  desc: A process attached to another one or read its memory, in a pod that holds keys.
  condition: >
    evt.type = ptrace and quorum_pod
  output: >
    Memory of a process in a ledger pod read by another (process=%proc.name command=%proc.cmdline user=%user.uid
    namespace=%k8s.ns.name pod=%k8s.pod.name container=%container.name)
  priority: CRITICAL
  tags: [quorum, host.hids, memory]

- rule: Container boundaries changed in a ledger pod
  desc: A process tried to enter another namespace or to mount a file system. This fails without capabilities, but indicates an attempted escape.
  condition: >
    evt.type in (setns, unshare, mount, umount, umount2, pivot_root) and quorum_pod and not proc.name startswith "runc" and
    not proc.name startswith "crun" and not proc.name startswith "containerd"
  output: >
    Container boundaries changed in a ledger pod (call=%evt.type process=%proc.name command=%proc.cmdline user=%user.uid
    namespace=%k8s.ns.name pod=%k8s.pod.name container=%container.name)
  priority: CRITICAL
  tags: [quorum, host.hardened, process]
