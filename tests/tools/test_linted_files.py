import subprocess

from linting.files import language_of, new_files


def test_only_added_files_are_linted(tmp_path):
    script = """
        git init -q && seq 9 >edited.cc && seq 99 >old.cc && git add .
        git -c user.name=test -c user.email=test@localhost commit -qm baseline
        echo >>edited.cc && git mv old.cc moved.cc && echo new >added.cc && git add .
        echo '#!/usr/bin/env bash' >untracked
    """
    subprocess.run(["sh", "-ec", script], cwd=tmp_path, check=True)

    found = {name: language_of(tmp_path / name) for name in new_files(tmp_path, "HEAD")}

    assert found == {"added.cc": "c++", "untracked": "shell"}
