using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// Keeps a change that was delayed, perhaps in a TCP buffer, from replacing a newer one. It uses no clock.
/// <list type="bullet">
/// <item>The gateway reads a committed log index, then finds its client still waiting, and puts that index into the
/// <see cref="Fence"/>. So whatever begins after this change has failed, or its client has gone, gets a higher index.</item>
/// <item>A change is fenced, that is refused, if a change of one of its subjects may have begun after that index. If the client
/// is still waiting, the gateway tries again.</item>
/// <item>The index of the refusal is the ticket of the next attempt: it proves that the change had begun by then. While a ticket
/// is open, new changes must take one too. Otherwise they would fence the same repeated change again and again.</item>
/// </list>
/// The table has a fixed number of slots. A slot that drops a mark treats all its other subjects as changed at that time.
/// </summary>
internal readonly struct WriteFencing(MetadataWriter rows, Command command, ulong index)
{
    /// <summary>These limits are rules of the state machine, so other values need a feature level.</summary>
    private const int MarksMax = 8, MarkEntriesMax = 8192;

    private readonly ulong[] _subjects = ChangeSubjects.Of(command), _extended = ChangeSubjects.ExtendedBy(command);

    /// <summary>Returns the refusal, or else records the change and returns null.</summary>
    public CommandResult? Admit()
    {
        Fence fence = command.Fence;
        if (fence.Ticket == 0 && ChangeSubjects.HasUnnamedKeys(command))
            return new CommandResult { Code = ResultCode.ResultFenced };
        CommandResult? refusal = null;

        // Subjects of one command may share a slot, and must then share its row.
        Dictionary<ushort, FenceRow>? read = _subjects.Length + _extended.Length > 1 ? [] : null;
        var marks = new (ushort Slot, FenceRow Row, FenceMark Mark)[_subjects.Length];
        for (int i = 0; i < marks.Length; i++)
        {
            (ushort slot, FenceRow row, FenceMark mark) = marks[i] = Find(_subjects[i], read);
            bool isLate = Math.Max(mark.Changed, rows.Counters().RestoreBegan) > fence.Seen;
            if ((!isLate && (fence.Ticket != 0 || mark.Waiting == 0)) || Planted.Has(PlantedBug.LateWriteApplied))
                continue;
            (mark.Waiting, mark.Contention) = (index, Math.Max(mark.Contention, fence.Refusals));
            refusal ??= new CommandResult { Code = ResultCode.ResultFenced };
            refusal.Contention = Math.Max(refusal.Contention, mark.Contention);
            Put(slot, row, mark);
        }

        if (refusal is not null)
            return refusal;
        foreach ((ushort Slot, FenceRow Row, FenceMark Mark) found in marks)
            NoteChange(found);
        foreach (ulong subject in _extended)
            NoteChange(Find(subject, read));

        // Any key may be one of those that a restore changes.
        if (command.ChangeRewind?.Restore is not null)
            rows.Counters().RestoreBegan = index;
        return null;
    }

    /// <summary>
    /// A log index above all changes that ended before this one began, and below all that began after it failed.
    /// </summary>
    public static ulong BeginningOf(Command command, ulong index)
        => command.Fence is { Ticket: > 0 } fence ? Math.Min(fence.Ticket, index) : index;

    private void NoteChange((ushort Slot, FenceRow Row, FenceMark Mark) found)
    {
        FenceMark mark = found.Mark;
        mark.Changed = Math.Max(mark.Changed, BeginningOf(command, index));
        if (mark.Waiting <= mark.Changed)
            (mark.Waiting, mark.Contention) = (0, 0);
        Put(found.Slot, found.Row, mark);
    }

    private (ushort Slot, FenceRow Row, FenceMark Mark) Find(ulong hash, Dictionary<ushort, FenceRow>? read)
    {
        (ushort slot, uint subject) = ((ushort)(hash % KeySchema.FenceSlots), (uint)(hash >> 32));
        if (read is null || !read.TryGetValue(slot, out FenceRow? row))
        {
            row = rows.View.Get(KeySchema.Fence(slot)) is { } stored ? FenceRow.Parser.ParseFrom(stored) : new FenceRow();
            read?.Add(slot, row);
        }

        for (int i = 0; i < row.Marks.Count; i++)
        {
            if (row.Marks[i].Subject == subject)
                return (slot, row, row.Marks[i]);
        }

        return (slot, row, new FenceMark { Subject = subject, Changed = row.Forgotten });
    }

    // The marks of a slot are in the order of their last use.
    private void Put(ushort slot, FenceRow row, FenceMark mark)
    {
        for (int i = row.Marks.Count - 1; i >= 0; i--)
        {
            if (row.Marks[i].Subject == mark.Subject)
                row.Marks.RemoveAt(i);
        }

        row.Marks.Add(mark);
        while (row.Marks.Count > 1)
        {
            ulong oldest = Math.Max(row.Marks[0].Changed, row.Marks[0].Waiting);
            if (row.Marks.Count <= MarksMax && oldest + MarkEntriesMax >= index)
                break;
            row.Forgotten = Math.Max(row.Forgotten, oldest);
            row.Marks.RemoveAt(0);
        }

        rows.Put(KeySchema.Fence(slot), row);
    }
}
