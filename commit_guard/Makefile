# `quorate commit-guard install` runs this in a temporary directory. COPT=-Werror turns warnings into errors.
MODULES = quorate_commit_guard
PG_CONFIG = pg_config

# Bitcode for JIT inlining is of no use here, and would need clang.
override with_llvm = no
# The same name on macOS.
override DLSUFFIX = .so
PG_CPPFLAGS = -idirafter .
EXTRA_CLEAN = xlocale.h

PGXS := $(shell $(PG_CONFIG) --pgxs)
include $(PGXS)

# A relocatable build, such as conda's, names a compiler that the host lacks, and options that only it accepts.
ifeq ($(shell command -v $(firstword $(CC))),)
override CC = cc
override CFLAGS = -O2 -Wall -fno-strict-aliasing -fwrapv $(CFLAGS_SL) $(COPT)
endif
# Without debug information, the result does not depend on the build directory.
override CFLAGS += -g0

# The headers of a build for glibc before 2.26 include this file, which later versions lack.
quorate_commit_guard.o: xlocale.h
xlocale.h:
	echo '#include <locale.h>' > $@
