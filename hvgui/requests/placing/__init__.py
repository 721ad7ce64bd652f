"""Plans the targets of several VMs together: nodes for migrations, and volumes for files."""
