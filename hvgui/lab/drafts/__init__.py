"""What a form asks for: planned for all its VMs together, checked, and with its cures. Begin with `draft`."""
