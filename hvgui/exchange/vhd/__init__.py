"""Virtual hard disk files: VHD (Microsoft's specification 1.0 of 2006) and VHDX ([MS-VHDX]).

`image` opens either format with its parents, `writing` makes new files, `edits` converts, compacts, expands, merges and
reconnects, `checking` names what is wrong with a file. Format-specific code is in modules that begin with its name;
`layout` holds the structures of VHD. Everything is streamed; holes are preserved.
"""
