"""ACL 2.0 as Apache's broker 5.5.1 checks it, for users who have only the rights that the manual lists."""

from support import codes

RETRY = "%RETRY%"
_LISTS = {  # `Get` stands for `List` too.
    codes.GET_ALL_SUBSCRIPTIONGROUP_CONFIG: "Group:*",
    codes.GET_ALL_TOPIC_CONFIG: "Topic:*",
    codes.GET_ALL_MESSAGE_REQUEST_MODE: "Topic:*",
    codes.GET_ALL_PRODUCER_INFO: "Cluster:*",
}


class User:
    def __init__(self, get, sub):
        self._names = {"Get": set(get), "Sub": set(sub)}
        self._prefixes = {
            action: tuple(name[:-1] for name in names if name.endswith("*")) for action, names in self._names.items()
        }

    def denied_resource(self, request):
        """None if the request is allowed."""
        action = "Sub" if request.code in (codes.PULL_MESSAGE, codes.NOTIFICATION) else "Get"
        for resource in _resources(request):
            if resource not in self._names[action] and not resource.startswith(self._prefixes[action]):
                return resource
        return None


def _resources(request):
    if request.code in _LISTS:
        yield _LISTS[request.code]
    if topic := request.fields.get("topic"):
        yield f"Group:{topic.removeprefix(RETRY)}" if topic.startswith(RETRY) else f"Topic:{topic}"
    if group := request.fields.get("consumerGroup") or request.fields.get("group"):
        yield f"Group:{group}"


def users(fleet):
    """By access key, which is the reader's name. See docs/autoscaling/scaler.md and docs/monitoring/requests.md."""
    get, sub = [], ["Group:TOOLS_CONSUMER"]
    for group in fleet.scaled_groups:
        topics = [f"Topic:{topic}" for topic in group.trigger.topics]
        get += [*topics, f"Group:{group.name}*"]
        if group.is_filtered:
            sub += topics
        if not group.members:  # It is activated by long polling.
            sub += [*topics, f"Group:{group.name}*"]
    exporter = User(["Topic:*", "Group:*", "Cluster:*"], ["Topic:*", "Group:TOOLS_CONSUMER"])
    return {"scaler": User(get, sub), "commands": User(get, sub), "exporter": exporter}


def lacks_a_right(fleet, reader, group):
    """A Java consumer is asked for its report only after a check of all its topics, also those of no trigger."""
    is_limited = fleet.has_acl and reader != "exporter"
    return is_limited and group.client == "pop" and bool(group.members) and group.trigger.topics != group.topics
