"""The findings of the health check, with a file for each subject. `findings_of` in `health/check.py` collects them.

- What is wrong already: `current_problems`.
- What a failure would do: `capacity`, `votes_and_witness`, `anti_affinity` (VMs that belong on different nodes),
  `unmovable_vms` (VMs that can't leave their node) and `host_needs` (what they need of other nodes).
- Storage and data: `space`, `pool_findings`, `backups` and `replication`.
- Configuration: `settings`, `migration_networks`, `validated` (the results of Validate) and `slow_links`.
- What will run out: `growth`.
"""
