"""Text is read as Windows, PowerShell and spreadsheets save it, and damage is named."""

import codecs
from pathlib import Path

import pytest

from hvgui.exchange.files import text_encoding
from hvgui.exchange.files.text_encoding import DamagedTextError, DecodedText, decode_text
from hvgui.exchange.tables.opening import open_table

TABLE = "Name,Memory GB\r\nKöln,4\r\n"


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32"])
def test_unicode_is_read_without_a_note(encoding: str) -> None:
    assert decode_text(TABLE.encode(encoding)) == DecodedText(TABLE)


@pytest.mark.parametrize(("code_page", "name"), [("cp1252", "Köln"), ("cp1251", "Сервер"), ("cp932", "東京")])
def test_other_text_is_read_in_the_code_page_of_this_computer(monkeypatch, code_page: str, name: str) -> None:
    monkeypatch.setattr(text_encoding, "ansi_code_page", lambda: code_page)
    # The name is beyond what chardet examines by itself.
    text = "a,4\n" * 60_000 + f"{name},4\n"
    decoded = decode_text(text.encode(code_page))
    assert decoded.text == text
    assert f"Windows-{code_page[2:]} was assumed" in decoded.note


def test_mark_of_utf8_is_dropped_from_ansi_text() -> None:
    assert decode_text(codecs.BOM_UTF8 + TABLE.encode("cp1252")).text == TABLE


@pytest.mark.parametrize("ending", [b"a", b"\0\xd8a\0b\0"])
def test_damaged_utf16_is_an_error_unless_it_may_be_cut(ending: bytes) -> None:
    data = TABLE.encode("utf-16") + ending
    with pytest.raises(DamagedTextError, match="UTF-16 text that is damaged near byte 50"):
        decode_text(data)
    assert decode_text(data, is_cut=True).text.startswith(TABLE)


@pytest.mark.parametrize(("name", "text"), [("a.csv", TABLE), ("a.json", '[{"Name": "Köln", "MemoryGB": 4}]')])
def test_table_says_that_a_code_page_was_assumed(tmp_path: Path, name: str, text: str) -> None:
    (tmp_path / name).write_bytes(text.encode("cp1252"))
    opened = open_table(tmp_path / name)
    listed = opened.read(opened.columns)
    assert [vm.name for vm in listed.vms] == ["Köln"]
    assert sum("Windows-1252 was assumed" in finding.sentence for finding in listed.findings) == 1
