using Google.Protobuf;

namespace Predastore.Actors.Metadata.Storage;

/// <content>
/// Keeps the <see cref="LossCounters"/>. No row leads from data to its versions, so their names take a scan, and these hooks say
/// when that scan is outdated. A store without a loss pays one null check for each.
/// </content>
internal sealed partial class MetadataWriter
{
    private bool HasLoss => _counters.Loss is { LostRows: > 0 };

    /// <summary>Call it when a version or a history row comes or goes, while its data still exists.</summary>
    public void NoteReference(VersionRow row)
    {
        if (HasLoss)
            NoteReferences(DataIdsOf(row).Select(data => data.Id));
    }

    /// <summary>The same for the parts of an upload.</summary>
    public void NoteReferencesOfUpload(ByteString uploadId)
    {
        if (HasLoss)
            NoteReferences(DataIdsOfUpload(uploadId).Select(data => data.Id));
    }

    /// <summary>The same for one part.</summary>
    public void NoteReference(ByteString dataId)
    {
        if (HasLoss)
            NoteReferences([dataId]);
    }

    private void NoteReferences(IEnumerable<ByteString> dataIds)
    {
        if (dataIds.Any(id => Heal(id) is { IsLost: true, GivenUp: false }))
            _counters.Loss.Changes++;
    }

    private void CountLoss(HealRow? before, HealRow? after)
    {
        if ((before?.IsLost == true, before?.GivenUp == true) == (after?.IsLost == true, after?.GivenUp == true))
            return;
        LossCounters loss = _counters.Loss ??= new LossCounters();
        loss.LostRows = loss.LostRows + Undecided(after) - Undecided(before);
        loss.GivenUpRows = loss.GivenUpRows + GivenUp(after) - GivenUp(before);
        loss.Changes++;
        if (loss.LostRows == 0)
            (loss.SinceMs, loss.Survey) = (0, null);

        static ulong Undecided(HealRow? row) => row is { IsLost: true, GivenUp: false } ? 1UL : 0;
        static ulong GivenUp(HealRow? row) => row is { GivenUp: true } ? 1UL : 0;
    }
}
