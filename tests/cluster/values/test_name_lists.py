"""Lists of names, and unique names."""

from hvgui.cluster.values.names import list_names, unique_name


def test_short_list_is_complete() -> None:
    assert [list_names("ABC"[:count]) for count in range(4)] == ["", "A", "A and B", "A, B and C"]
    assert list_names("AB", word="or") == "A or B"
    assert list_names("ABC", commas_only=True) == "A, B, C"


def test_long_list_counts_the_rest() -> None:
    assert list_names("ABCD") == "A, B, C and D", "that is shorter than counting it"
    assert list_names("ABCDE", commas_only=True) == "A, B, C and 2 more"
    assert list_names("A" * 1202, 2, word="or") == "A, A or 1,200 more"


def test_unique_name_takes_the_lowest_free_number() -> None:
    taken = {"VM", "VM1", "VM3"}
    assert unique_name("VM{}".format, taken.__contains__) == "VM2"
    assert unique_name("VM{}".format, taken.__contains__, start=3) == "VM4"
    assert unique_name("VM-{}".format, taken.__contains__, first="VM") == "VM-2"
    assert unique_name("Web-{}".format, taken.__contains__, first="Web") == "Web"
