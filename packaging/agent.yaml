# The settings of this machine's agent. "shoal config options" lists all of them, "shoal config check /etc/shoal/agent.yaml" finds mistakes,
# and "systemctl reload shoal" reloads this file.

# The cluster key: generate it once with "shoal keygen", and copy it to all machines. Key rotation rewrites this file.
# Keep it beside the state file. The agent then cannot start, and take itself for a new member, while that volume is missing.
key-file: /var/lib/shoal/cluster.key

# State that must survive a restart. For stores on disk, replace this line by "data-dir: /var/lib/shoal", which keeps the same state file.
state: /var/lib/shoal/state

# Seed nodes: any live members. The first agent of a cluster needs none.
# seed: [10.0.0.6:7946, 10.0.0.7:7946]

# On all servers once the cluster exists, so that they never start a second cluster. Workers have "role: worker" instead.
# join-only: true

# A port with only metrics and probes, for a Prometheus on another machine.
# metrics-address: 0.0.0.0:7949
