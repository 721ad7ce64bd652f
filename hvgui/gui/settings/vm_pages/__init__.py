"""The pages of the Settings of virtual machines. Each is a `vm_page.VmPage`."""
