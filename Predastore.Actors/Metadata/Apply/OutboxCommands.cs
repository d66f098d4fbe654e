using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>Targets and their outboxes. The work of a command does not depend on how many events wait.</summary>
internal readonly struct OutboxCommands(ApplyContext context)
{
    private const int TargetsMax = 64;

    // More than a sender settles at once, so that deleting keeps up with sending.
    private const int EventsSweptMax = 2000;

    // A new event is at most so many times larger than an old one.
    private const int EventsDisplacedMax = 32;

    private readonly MetadataWriter _rows = context.Rows;

    public CommandResult Put(TargetRow target)
    {
        if (_rows.Outbox(target.Name) is null && _rows.Outboxes().Count >= TargetsMax)
            return InvalidState($"A cluster has at most {TargetsMax} targets. Remove one first.");
        if (context.MasterKeys.AdmitSecrets([target.Secrets]) is { } retired) return retired;
        OutboxRow outbox = _rows.Outbox(target.Name) ?? new OutboxRow { Target = target.Name, Kept = 1, Waiting = 1, Next = 1 };
        (outbox.Changed, outbox.Error) = (context.Index, "");
        _rows.Put(KeySchema.Target(target.Name), target);
        _rows.PutOutbox(outbox);
        return Ok();
    }

    public CommandResult Remove(RemoveTarget remove)
    {
        if (_rows.Target(remove.Name) is null) return Refuse(ResultCode.ResultNotFound);
        if (AlertTargetCommands.RefuseRemoval(_rows, remove.Name) is { } refusal) return refusal;
        OutboxRow outbox = _rows.Outbox(remove.Name)!;
        if (outbox.WaitingCount > 0 && !remove.Force)
        {
            return InvalidState($"{outbox.WaitingCount} events wait for the target {remove.Name}. "
                + "Wait until they are sent, or drop them with --force.");
        }

        _rows.Delete(KeySchema.Target(remove.Name));
        outbox.Changed = context.Index;
        DropBelow(outbox, outbox.Next);
        Sweep(outbox, isRemoved: true, EventsSweptMax);
        return Ok();
    }

    public CommandResult Move(MoveOutbox move)
    {
        if (_rows.Target(move.Target) is null) return Refuse(ResultCode.ResultNotFound);
        OutboxRow outbox = _rows.Outbox(move.Target)!;
        if (move.SkipThrough >= outbox.Next)
            return InvalidState($"There is no event {move.SkipThrough}. The newest one has the number {outbox.Next - 1}.");
        if (move.SkipThrough >= outbox.Waiting) DropBelow(outbox, move.SkipThrough + 1);
        if (move.BackTo > 0) WaitFrom(outbox, Math.Clamp(move.BackTo, outbox.Kept, outbox.Waiting));
        outbox.Changed = context.Index;
        _rows.PutOutbox(outbox);
        return Ok();
    }

    public CommandResult Settle(SettleEvents settle)
    {
        if (_rows.Outbox(settle.Target) is not { } outbox) return Refuse(ResultCode.ResultNotFound);
        if (outbox.Changed != settle.Changed || settle.SentBelow > outbox.Next) return Refuse(ResultCode.ResultConflict);
        TargetRow? target = _rows.Target(settle.Target);
        if (settle.SentBelow > outbox.Waiting)
        {
            outbox.Sent += settle.SentBelow - outbox.Waiting;
            (outbox.SentMs, outbox.Error) = (context.TimeMs, "");
            WaitFrom(outbox, settle.SentBelow);
        }

        // Age drops events only after a failure: neither a long stop of the cluster nor a wrong clock takes them from a
        // target that works.
        if (settle.Error.Length > 0 && target is not null)
        {
            (outbox.Failed, outbox.Error) = (outbox.Failed + 1, settle.Error);
            long oldMs = context.ExpiryTimeMs - (target.DaysMax * TimeSpan.MillisecondsPerDay);
            for (int left = EventsSweptMax; left > 0 && outbox.WaitingCount > 0 && TimeOf(outbox, outbox.Waiting) < oldMs; left--)
                DropBelow(outbox, outbox.Waiting + 1);
        }

        Sweep(outbox, target is null, EventsSweptMax);
        return Ok();
    }

    public void Enqueue(TargetRow target, EventRow row)
    {
        OutboxRow outbox = _rows.Outbox(target.Name)!;
        (row.Number, row.BytesBefore) = (outbox.Next++, outbox.Bytes);
        outbox.Bytes += (ulong)row.CalculateSize();
        _rows.Put(KeySchema.Event(target.Name, row.Number), row);
        int displaced = 0;
        for (; displaced < EventsDisplacedMax && outbox.WaitingBytes > target.BytesMax; displaced++)
            DropBelow(outbox, outbox.Waiting + 1);
        Sweep(outbox, isRemoved: false, displaced);
    }

    /// <summary>Anyone who may read can cause such events, so they must not displace those of changes.</summary>
    public void EnqueueRead(TargetRow target, EventRow row)
    {
        OutboxRow outbox = _rows.Outbox(target.Name)!;
        if (outbox.WaitingBytes < target.BytesMax / 2)
        {
            Enqueue(target, row);
            return;
        }

        outbox.Dropped++;
        _rows.PutOutbox(outbox);
    }

    private void DropBelow(OutboxRow outbox, ulong number)
    {
        outbox.Dropped += number - outbox.Waiting;
        WaitFrom(outbox, number);
    }

    private void WaitFrom(OutboxRow outbox, ulong number) => (outbox.Waiting, outbox.BytesDone)
        = (number, number == outbox.Next ? outbox.Bytes : _rows.EventAt(outbox.Target, number).BytesBefore);

    private long TimeOf(OutboxRow outbox, ulong number) => _rows.EventAt(outbox.Target, number).TimeMs;

    // Deletes done events that are kept no longer, and stores the outbox.
    private void Sweep(OutboxRow outbox, bool isRemoved, int limit)
    {
        long keptFromMs = context.TimeMs - OutboxRow.KeptMsMax;
        for (; limit > 0 && outbox.Kept < outbox.Waiting; limit--)
        {
            if (!isRemoved && outbox.Kept >= outbox.KeptFrom && TimeOf(outbox, outbox.Kept) >= keptFromMs) break;
            _rows.Delete(KeySchema.Event(outbox.Target, outbox.Kept++));
        }

        if (isRemoved && outbox.Kept == outbox.Next) _rows.Delete(KeySchema.Outbox(outbox.Target));
        else _rows.PutOutbox(outbox);
    }
}
