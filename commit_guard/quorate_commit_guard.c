/*
 * Keeps a cancelled or terminated commit waiting for synchronous replication:
 * docs/development/replication.md#commit-guard
 *
 * PostgreSQL reports a WARNING just before it abandons that wait. The
 * transaction is then still invisible and holds its locks, so a log hook can
 * finish the wait. No code of this module runs in an ordinary commit.
 */
#include "postgres.h"

#include <unistd.h>

#include "executor/spi.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "replication/syncrep.h"
#include "storage/latch.h"
#include "storage/proc.h"
#include "utils/guc_tables.h"
#include "utils/wait_event.h"

PG_MODULE_MAGIC;

void		_PG_init(void);

static emit_log_hook_type previous_hook;

static void
finish_wait(void)
{
	/* The sidecar's test of this module waits for this SQLSTATE. */
	ereport(LOG_SERVER_ONLY,
			errcode(MAKE_SQLSTATE('0', '1', 'Q', '0', '1')),
			errmsg("commit guard: interrupted commit continues to wait for synchronous replication"),
			errhidestmt(true));

	for (;;)
	{
		ResetLatch(MyLatch);
		if (MyProc->syncRepState == SYNC_REP_WAIT_COMPLETE)
			break;
		/* An orderly exit would release the transaction's locks. */
		if (WaitLatch(MyLatch, WL_LATCH_SET | WL_POSTMASTER_DEATH, -1, WAIT_EVENT_SYNC_REP) & WL_POSTMASTER_DEATH)
			_exit(2);
	}

	/*
	 * The rest of a procedure is cancelled. Any other statement has committed,
	 * and its client would mistake an error for a rollback.
	 */
	QueryCancelPending = SPI_inside_nonatomic_context();
	InterruptPending = true;
}

static void
on_log_message(ErrorData *message)
{
	if (message->elevel == WARNING && message->funcname != NULL &&
		strcmp(message->funcname, "SyncRepWaitForLSN") == 0)
	{
		finish_wait();
		/* The warning, that the commit might not be replicated, is now false. */
		message->output_to_client = false;
		message->output_to_server = false;
	}
	else if (previous_hook != NULL)
		previous_hook(message);
}

/* The hook receives only what is logged. For the log, LOG ranks above ERROR. */
static bool
keep_warnings(int *level, void **extra, GucSource source)
{
	if (*level > WARNING || *level == LOG)
		*level = WARNING;
	return true;
}

static struct config_generic *
find_log_min_messages(void)
{
#if PG_VERSION_NUM >= 160000
	int			count;
	struct config_generic **all = get_guc_variables(&count);
#else
	int			count = GetNumConfigOptions();
	struct config_generic **all = get_guc_variables();
#endif

	for (int i = 0; i < count; i++)
		if (strcmp(all[i]->name, "log_min_messages") == 0)
			return all[i];
	return NULL;
}

#if PG_VERSION_NUM >= 190000

/* The parameter is a list, from which its hook sets a level per process type. */
static GucStringAssignHook assign_levels;

static void
limit_levels(void)
{
	for (int type = 0; type < BACKEND_NUM_TYPES; type++)
		keep_warnings(&log_min_messages[type], NULL, PGC_S_DEFAULT);
}

static void
assign_limited_levels(const char *value, void *extra)
{
	assign_levels(value, extra);
	limit_levels();
}

static bool
restrict_level(struct config_generic *parameter)
{
	if (parameter->vartype != PGC_STRING || parameter->_string.assign_hook == NULL)
		return false;
	assign_levels = parameter->_string.assign_hook;
	parameter->_string.assign_hook = assign_limited_levels;
	limit_levels();
	return true;
}

#else

static bool
restrict_level(struct config_generic *parameter)
{
	struct config_enum *level = (struct config_enum *) parameter;

	if (parameter->vartype != PGC_ENUM || level->variable != &log_min_messages || level->check_hook != NULL)
		return false;
	level->check_hook = keep_warnings;
	keep_warnings(level->variable, NULL, PGC_S_DEFAULT);
	keep_warnings(&level->reset_val, NULL, PGC_S_DEFAULT);
	return true;
}

#endif

void
_PG_init(void)
{
	struct config_generic *parameter = find_log_min_messages();

	if (!process_shared_preload_libraries_in_progress)
		elog(ERROR, "quorate_commit_guard must be loaded by shared_preload_libraries");
	if (parameter == NULL || !restrict_level(parameter))
		elog(ERROR, "quorate_commit_guard could not restrict log_min_messages");

	previous_hook = emit_log_hook;
	emit_log_hook = on_log_message;
}
