"""Ways to create a lab: from your own choices, by importing a real cluster, or from a table of VMs."""
