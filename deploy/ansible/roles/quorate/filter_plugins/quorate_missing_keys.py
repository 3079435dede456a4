"""Finds the keys that replacing a configuration would lose."""

from collections.abc import Mapping


def missing_keys(old, new, prefix=""):
    """Returns the dotted paths of the keys in `old` that `new` lacks. Values are not returned: they may be secret."""
    if not isinstance(old, Mapping):
        return []
    paths = []
    for key, value in old.items():
        if isinstance(new, Mapping) and key in new:
            paths += missing_keys(value, new[key], "%s%s." % (prefix, key))
        else:
            paths.append("%s%s" % (prefix, key))
    return paths


class FilterModule:
    def filters(self):
        return {"quorate_missing_keys": missing_keys}
