"""The validation report is one complete, self-contained file with escaped names, and styles for dark mode and print."""

import re

import pytest
from hypothesis import given
from hypothesis import strategies as st

from hvgui.cluster.labels import label
from hvgui.cluster.results.validation import (
    Category,
    Listing,
    ValidationFinding,
    ValidationReport,
    ValidationResult,
    Verdict,
)
from tests.harness.files.html_page import HtmlPage, validation_html


def _report(*results: ValidationResult, cluster: str = "TEST") -> ValidationReport:
    return ValidationReport(cluster, "2008 R2 SP1", ("NODE1", "NODE2"), "2026-11-26T10:00:00Z", 1.5, 0, results)


def _result(
    name: str, verdict: Verdict, category: Category = Category.NETWORK, finding: str = "It is so.", cell: str = "cell"
) -> ValidationResult:
    found = ValidationFinding(verdict, "NODE1", finding, "Mend it.")
    return ValidationResult(
        name, category, f"Validate {name}", "About it.", verdict, (found,), Listing(("Head",), ((cell,),)), 0.2
    )


def test_report_is_self_contained() -> None:
    text = validation_html(_report(_result("a", Verdict.SUCCESS)))
    page = HtmlPage(text)
    assert not {"script", "link", "img", "iframe", "object"} & set(page.tags)
    assert all(link.startswith("#") for link in page.links)
    assert not re.search(r"https?:|url\(|@import", text)
    assert "prefers-color-scheme: dark" in text
    assert "@media print" in text


def test_contents_link_to_every_test_by_category() -> None:
    results = (_result("a", Verdict.FAILED), _result("b", Verdict.WARNING, Category.STORAGE))
    page = HtmlPage(validation_html(_report(*results)))
    assert {"#a", "#b", "#network", "#storage"} <= set(page.links)
    assert {link[1:] for link in page.links} <= set(page.ids)
    for word in ("Failed", "Warning", "Validate a", "It is so.", "Mend it.", "cell", "Head", "NODE1, NODE2"):
        assert word in page.text
    assert "1 has warnings, 1 failed" in page.text


@pytest.mark.slow
@given(st.text(max_size=40))
def test_object_names_are_escaped(name: str) -> None:
    hostile = f"<script>alert('{name}')</script>\"&"
    page = HtmlPage(
        validation_html(_report(_result("a", Verdict.FAILED, finding=hostile, cell=hostile), cluster=hostile))
    )
    assert "script" not in page.tags
    assert page.text.count("<script>alert(") == 5


def test_every_verdict_is_shown_as_text() -> None:
    page = HtmlPage(validation_html(_report(*(_result(one.name, one) for one in Verdict))))
    for verdict in Verdict:
        assert page.text.count(label(verdict)) >= 2
