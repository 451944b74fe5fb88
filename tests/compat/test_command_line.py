"""Command lines that depend on the order in which CLI11 processes options.

The portable release has a newer CLI11 than Debian, and this folder also runs on its binary."""

import pytest
from support import gantry


@pytest.mark.parametrize(
    ("arguments", "error"),
    [
        ("exporter --kafka.server=127.0.0.1:1 --use.consumelag.zookeeper", "offsets in ZooKeeper are not supported"),
        ("exporter --kafka.server=127.0.0.1:1 --namesrv=127.0.0.1:1", "--namesrv excludes --bootstrap-server"),
        ("lag --group=g --command-config={properties} --username=u", "security.protocol: expected"),
    ],
)
def test_flags_that_select_kafka_count_as_bootstrap_server(tmp_path, arguments, error):
    properties = tmp_path / "client.properties"
    properties.write_text("security.protocol=UNKNOWN\n")

    done = gantry.command(
        *(word.format(properties=properties) for word in arguments.split()), timeout_s=10, check=False
    )

    assert done.returncode != 0 and error in done.stderr, done.stderr
