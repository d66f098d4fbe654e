using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>
/// Enqueues what existed before a stream or its rules did, or what a target may have lost. A bucket is too large for one command,
/// so the scan goes page by page: first over the held changes, then over the versions. Invariant: a covered version is ahead of
/// the cursor, in the backlog, or acknowledged.
/// </summary>
internal sealed class StreamScan(ApplyContext context, Backlog backlog, ReplicationStreamRow stream, BucketLink link)
{
    private readonly MetadataWriter _rows = context.Rows;

    public void Advance(int limit)
    {
        if (stream is { Held: > 0, HeldDone: false })
            new HeldChanges(_rows, stream).Release(link, limit).ForEach(EnqueueHeld);
        else
            ScanVersions(limit);
    }

    private void ScanVersions(int limit)
    {
        byte[] prefix = KeySchema.Versions(stream.BucketId);
        List<(byte[] Key, byte[] Value)> page = _rows.Page(prefix, [.. prefix, .. stream.ScanCursor.Span, 0], limit);
        foreach (VersionRow row in page.Select(stored => VersionRow.Parser.ParseFrom(stored.Value)))
        {
            if (_rows.Covers(link, row))
                backlog.Requeue(stream, row);
        }

        stream.Scanning = page.Count == limit;
        stream.ScanCursor = stream.Scanning ? ByteString.CopyFrom(page[^1].Key.AsSpan(prefix.Length)) : ByteString.Empty;
    }

    private void EnqueueHeld(HeldChange change)
    {
        VersionRow held = change.Version;
        if (_rows.InSlot(stream.BucketId, held.Key, held.Slot) is { } current)
        {
            // Either a new null version has replaced the held one, or the held version has other tags now.
            bool isToBeSent = change.Gone
                ? _rows.Covers(link, current)
                : link.Fits(held) && current.Position.Equals(held.Position);
            if (isToBeSent)
                backlog.Requeue(stream, current);
            return;
        }

        if (backlog.Find(stream, held) is not null)
            return;
        if (change.Gone && DeletionRules.IsReplicated(context, link, held))
        {
            held.Tags.Clear();
            backlog.RequeueDeletion(stream, held, change.SinceMs);
        }
        else
        {
            S3ReplicaRecords.Remove(_rows, stream, held.Key, held.Slot);
        }
    }
}
