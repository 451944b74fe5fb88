"""The layer check itself: the project passes, and each kind of violation is found."""
import pathlib
import check_layers

ROOT = pathlib.Path(__file__).parents[2]


def house(tmp_path, more="", **files):
    (tmp_path / "cmake").mkdir()
    (tmp_path / "cmake/layers.cmake").write_text(
        "gantry_group(g)\ngantry_layer(base PURE)\ngantry_layer(wire PURE base)\ngantry_layer(net EDGE base)\n" + more)
    for name, text in files.items():
        path = tmp_path / "src/g" / name.replace("__", "/").replace("_h", ".h")
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    return list(check_layers.violations(tmp_path))


def test_the_project_keeps_its_layers():
    assert list(check_layers.violations(ROOT)) == []


def test_given_an_allowed_include_then_nothing_is_found(tmp_path):
    assert house(tmp_path, wire__a_h='#include "base/error.h"\n#include <string>\n') == []


def test_given_an_upward_include_then_it_is_found_with_its_line(tmp_path):
    found = house(tmp_path, wire__a_h='#pragma once\n#include "net/tls.h"\n')
    assert found == ["src/g/wire/a.h:2: wire must not include net/tls.h"]


def test_given_a_socket_header_in_a_pure_folder_then_it_is_found(tmp_path):
    found = house(tmp_path, base__a_h="#include <boost/asio.hpp>\n")
    assert found == ["src/g/base/a.h:1: PURE folder base includes <boost/asio.hpp>"]


def test_given_an_unknown_folder_then_it_is_found(tmp_path):
    assert "is not in cmake/layers.cmake" in house(tmp_path, attic__a_h="\n")[0]


def test_a_group_may_use_only_the_groups_that_it_lists(tmp_path):
    assert "group h must list" in house(tmp_path, "gantry_group(h)\ngantry_layer(up EDGE net)\n")[0]


def test_a_subfolder_may_include_only_those_before_it(tmp_path):
    found = house(tmp_path, "gantry_parts(net low top)\n", net__low__a_h='#include "net/top/b.h"\n', net__top__b_h='#include "net/low/a.h"\n')
    assert found == ["src/g/net/low/a.h:1: net/low must not include net/top/b.h"]


def test_the_trigger_interface_does_not_link_the_rocketmq_client():
    table = check_layers.read_table(ROOT)

    def linked(folder):
        return {lower for other in table[folder][1] for lower in (other, *linked(other))}

    assert not linked("triggers") & {"rocketmq", "remoting"}


def test_the_diagram_matches_the_table():
    assert f"```mermaid\n{check_layers.diagram(ROOT)}```" in (ROOT / "ARCHITECTURE.md").read_text()
