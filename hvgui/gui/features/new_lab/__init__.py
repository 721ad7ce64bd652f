"""Ways to create a lab: with a wizard, by importing a real cluster, or from a table of VMs."""
