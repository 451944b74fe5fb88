"""The proxy chart's values for access control."""

import yaml
from test_chart_names import CHARTS, helm, template  # noqa: F401


def render(helm, **acl):  # noqa: F811
    return template(helm, CHARTS / "gantry-proxy", {"nameServers": "ns:9876", "acl": acl})


def test_the_proxy_gets_its_own_key_from_the_secret(helm):  # noqa: F811
    done = render(helm, enabled=True, secretName="own-key")
    assert done.returncode == 0, done.stderr
    (deployment,) = (it for it in yaml.safe_load_all(done.stdout) if it and it["kind"] == "Deployment")
    pod = deployment["spec"]["template"]["spec"]
    proxy = pod["containers"][0]
    (volume,) = (it["name"] for it in pod["volumes"] if it.get("secret", {}).get("secretName") == "own-key")
    (mount,) = (it["mountPath"] for it in proxy["volumeMounts"] if it["name"] == volume)
    assert {"--acl", f"--acl-credentials={mount}/credentials"} <= set(proxy["args"])


def test_a_key_that_would_check_nobody_is_an_error(helm):  # noqa: F811
    assert "checks nobody" in render(helm, secretName="own-key").stderr
