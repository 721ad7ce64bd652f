"""English texts for Windows' error codes. Windows' own texts are translated, and most events only have the code."""

from __future__ import annotations

_WIN32_RESULTS = 0x8007_0000
"""A result of this facility has the Win32 error in its lower half."""
_MEANINGS = {
    # Win32 errors
    2: "a file wasn't found",
    3: "a path wasn't found",
    5: "access was denied",
    8: "there wasn't enough memory",
    14: "there wasn't enough memory",
    21: "a device wasn't ready",
    32: "a file is in use by another process",
    33: "a part of a file is locked by another process",
    53: "a network path wasn't found",
    64: "a network name was no longer available",
    67: "a network name wasn't found",
    112: "a disk is full",
    121: "a wait timed out",
    170: "a resource is in use",
    665: "a limit of the file system was reached",
    1117: "a device reported an I/O error",
    1167: "a device isn't connected",
    1326: "a user name or a password was wrong",
    1385: "an account lacks the right to log on in this way",
    1392: "a file or a folder is damaged",
    1450: "there weren't enough system resources",
    1460: "an operation timed out",
    1722: "a remote server was unavailable",
    5057: "the IP address is already in use",
    10054: "the other computer closed the connection",
    10060: "the other computer didn't answer",
    10061: "the other computer refused the connection",
    # Results of Kerberos
    0x8009030E: "no credentials were available",
    0x80090322: "the other computer's principal name was wrong",
    # Status codes of storage
    0xC000000E: "the device no longer exists",
    0xC000007F: "a disk is full",
    0xC000009D: "the device isn't connected",
    0xC00000B5: "the I/O timed out",
    0xC00000BE: "a network path wasn't found",
    0xC00000C4: "the network failed unexpectedly",
    0xC0000185: "a device reported an I/O error",
    0xC0000203: "the session with the other node was ended",
    0xC000020C: "the connection was lost",
    0xC000026E: "the volume was dismounted",
    0xC0130021: "an automatic pause, which is normal if it's rare",
}


def error_meaning(code: int) -> str:
    """Return `a file is in use by another process` for 32 and for 0x80070020. Empty: hvgui doesn't know the code."""
    if code & 0xFFFF_0000 == _WIN32_RESULTS:
        code &= 0xFFFF
    return _MEANINGS.get(code, "")


def error_sentence(code: int) -> str:
    """Return `Error 0x20: a file is in use by another process.`"""
    if meaning := error_meaning(code):
        return f"Error 0x{code:X}: {meaning}."
    return f"Error 0x{code:X}."
