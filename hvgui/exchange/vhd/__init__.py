"""Virtual hard disk files: VHD (Microsoft's specification 1.0 of 2006) and VHDX ([MS-VHDX]).

`image` opens either format with its parents, and `writing` makes new files. `edits` converts, compacts, expands, merges
and reconnects them, and `checking` lists what is wrong with a file. `vhd_format` and `vhdx_format` have the structures
of the two formats. Everything is streamed, and holes are preserved.
"""
