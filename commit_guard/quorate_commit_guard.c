/*
 * Keeps a commit that no quorum has from being reported to anyone:
 * design/replication.md#commit-guard
 *
 * - A cancelled or terminated commit keeps waiting. PostgreSQL reports a
 *   WARNING just before it abandons that wait. The transaction is then still
 *   invisible and holds its locks, so a log hook can finish the wait. Its
 *   client is then told that it has committed.
 * - A subscription's workers wait before they confirm to the publisher.
 * - A logical slot becomes a failover slot before it sends its first change.
 */
#include "postgres.h"

#include <unistd.h>

#include "access/xact.h"
#include "access/xlog.h"
#include "executor/spi.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "replication/slot.h"
#if PG_VERSION_NUM >= 170000
#include "replication/slotsync.h"
#endif
#include "replication/syncrep.h"
#include "replication/worker_internal.h"
#include "storage/latch.h"
#include "storage/pmsignal.h"
#include "storage/proc.h"
#include "tcop/tcopprot.h"
#include "utils/guc_tables.h"
#include "utils/wait_event.h"

PG_MODULE_MAGIC;

void		_PG_init(void);

static emit_log_hook_type previous_hook;
static bool protects_subscriptions = true;

/* Where the result of a commit goes that has outlasted its termination. */
static CommandDest result_destination = DestNone;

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

	/* PostgreSQL is about to disable all output, since it expects to fail. */
	if (ProcDiePending)
		result_destination = whereToSendOutput;
}

/* An online migration manages its own subscriptions and slots. */
static bool
is_of_migration(const char *name)
{
	static const char prefix[] = "quorate_move_";

	return strncmp(name, prefix, sizeof(prefix) - 1) == 0;
}

/*
 * PostgreSQL logs the start of logical decoding while it holds the slot, and
 * reads this flag before it sends each part of the WAL. The slot is saved with
 * its next position.
 */
static void
enable_slot_failover(void)
{
#if PG_VERSION_NUM >= 170000
	ReplicationSlot *slot = MyReplicationSlot;

	if (slot == NULL || !SlotIsLogical(slot) || slot->data.failover ||
		slot->data.persistency != RS_PERSISTENT || !sync_replication_slots ||
		RecoveryInProgress() || is_of_migration(NameStr(slot->data.name)))
		return;
	SpinLockAcquire(&slot->mutex);
	slot->data.failover = true;
	SpinLockRelease(&slot->mutex);
	ReplicationSlotMarkDirty();
#endif
}

static void
on_log_message(ErrorData *message)
{
	if (message->elevel == LOG)
		enable_slot_failover();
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

/* Only a worker has a subscription. It sets that value, whose default is off. */
static bool
raise_worker_level(int *level, void **extra, GucSource source)
{
	if (*level == SYNCHRONOUS_COMMIT_OFF && MySubscription != NULL &&
		!is_of_migration(MySubscription->name))
		*level = SYNCHRONOUS_COMMIT_ON;
	return true;
}

static void
on_transaction_end(XactEvent event, void *arg)
{
	static bool has_waited = false;

	/* The client receives its result. The session ends before the next command. */
	if (result_destination != DestNone && (event == XACT_EVENT_COMMIT || event == XACT_EVENT_PREPARE))
	{
		whereToSendOutput = result_destination;
		result_destination = DestNone;
	}

	if (MySubscription == NULL)
		return;

	/*
	 * A worker begins by confirming what its predecessor applied, of which a
	 * server that has just been promoted may have the only copy.
	 */
	if (event == XACT_EVENT_COMMIT && !has_waited)
	{
		has_waited = true;
		SyncRepWaitForLSN(GetFlushRecPtr(NULL), false);
	}

	/* The postmaster's death ends the wait without a message. */
	if (ProcDiePending && !PostmasterIsAlive())
		_exit(2);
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
find_parameter(const char *name)
{
#if PG_VERSION_NUM >= 160000
	int			count;
	struct config_generic **all = get_guc_variables(&count);
#else
	int			count = GetNumConfigOptions();
	struct config_generic **all = get_guc_variables();
#endif

	for (int i = 0; i < count; i++)
		if (strcmp(all[i]->name, name) == 0)
			return all[i];
	return NULL;
}

static bool
add_check(struct config_generic *parameter, int *variable, GucEnumCheckHook hook)
{
#if PG_VERSION_NUM >= 190000
	struct config_enum *level = &parameter->_enum;
#else
	struct config_enum *level = (struct config_enum *) parameter;
#endif

	if (parameter->vartype != PGC_ENUM || level->variable != variable || level->check_hook != NULL)
		return false;
	level->check_hook = hook;
	hook(level->variable, NULL, PGC_S_DEFAULT);
	hook(&level->reset_val, NULL, PGC_S_DEFAULT);
	return true;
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
	return add_check(parameter, &log_min_messages, keep_warnings);
}

#endif

void
_PG_init(void)
{
	struct config_generic *log_level = find_parameter("log_min_messages");
	struct config_generic *commit_level = find_parameter("synchronous_commit");

	if (!process_shared_preload_libraries_in_progress)
		elog(ERROR, "quorate_commit_guard must be loaded by shared_preload_libraries");
	if (log_level == NULL || !restrict_level(log_level))
		elog(ERROR, "quorate_commit_guard could not restrict log_min_messages");
	if (commit_level == NULL || !add_check(commit_level, &synchronous_commit, raise_worker_level))
		elog(ERROR, "quorate_commit_guard could not restrict synchronous_commit");

	/* A server keeps the module that it started with, so the sidecar must ask. */
	DefineCustomBoolVariable("quorate_commit_guard.protects_subscriptions",
							 "Shows that subscriptions wait for synchronous replication.", NULL,
							 &protects_subscriptions, true, PGC_INTERNAL,
							 GUC_NO_SHOW_ALL | GUC_NOT_IN_SAMPLE | GUC_DISALLOW_IN_FILE, NULL, NULL, NULL);

	RegisterXactCallback(on_transaction_end, NULL);
	previous_hook = emit_log_hook;
	emit_log_hook = on_log_message;
}
