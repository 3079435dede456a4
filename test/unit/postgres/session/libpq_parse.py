"""Reads a JSON array of connection strings, and prints the result of PQconninfoParse for each: an object, or null."""
import ctypes
import itertools
import json
import sys


class Option(ctypes.Structure):
    _fields_ = [(name, ctypes.c_char_p) for name in "keyword envvar compiled val label dispchar".split()]
    _fields_ += [("dispsize", ctypes.c_int)]


libpq = ctypes.CDLL(sys.argv[1])
libpq.PQconninfoParse.restype = ctypes.POINTER(Option)


def parse(text):
    options = libpq.PQconninfoParse(text.encode(), None)
    if not options:
        return None
    listed = itertools.takewhile(lambda option: option.keyword, options)
    try:
        return {option.keyword.decode(): option.val.decode() for option in listed if option.val is not None}
    except UnicodeDecodeError:
        # Quorate refuses such a value, since a JavaScript string cannot hold it.
        return None


json.dump([parse(text) for text in json.load(sys.stdin.buffer)], sys.stdout)
