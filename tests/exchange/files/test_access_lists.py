"""What Windows itself says about the access list of a secret file."""

import ctypes
import re
import sys
from pathlib import Path

import pytest

from hvgui.exchange.files import access_lists
from hvgui.exchange.files.atomic_write import write_files_atomically
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.files.replacing import any_file

pytestmark = pytest.mark.skipif(sys.platform != "win32", reason="needs the access lists of Windows")

ACCESS_LIST = 4


def admitted(descriptor: bytes) -> set[str]:
    """Return the accounts in a descriptor's list, as SDDL names them."""
    text = ctypes.c_wchar_p()
    as_text = ctypes.windll.advapi32.ConvertSecurityDescriptorToStringSecurityDescriptorW
    assert as_text(descriptor, 1, ACCESS_LIST, ctypes.byref(text), None)
    return set(re.findall(r";([\w-]+)\)", text.value))


@pytest.mark.parametrize("is_replaced", [False, True])
def test_secret_admits_only_its_user_and_the_system(tmp_path: Path, is_replaced: bool) -> None:
    path = tmp_path / "addresses.txt"
    if is_replaced:
        path.write_bytes(b"public")
    write_files_atomically({path: b"secret"}, Privacy.SECRET, any_file)
    assert path.read_bytes() == b"secret"
    sid = access_lists._user_sid()
    user = "LA" if sid.endswith("-500") else sid  # SDDL abbreviates the built-in administrator.
    assert admitted(access_lists._read(path, ACCESS_LIST)) == {user, "SY"}
