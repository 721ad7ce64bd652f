"""Virtual hard disks as files: VHD by Microsoft's "Virtual Hard Disk Image Format Specification" 1.0 (2006), VHDX by
[MS-VHDX].

`image` opens either format with its parents, `writing` makes new files, `edits` converts, compacts, expands, merges and
reconnects, `checking` names what is wrong with a file. Format-specific code is in modules that begin with its name;
`layout` holds the structures of VHD. Everything is streamed; holes are preserved.
"""
