using System.Runtime.InteropServices;
using Google.Protobuf;

namespace Predastore.Actors.Metadata.Replica;

/// <summary>
/// Recognizes the steps of background jobs: commands of a few bytes that change hundreds of rows. The size of a log says nothing
/// about their work, so a replica that catches up would apply a whole restore in one batch, and stop responding meanwhile.
/// </summary>
internal static class BulkCommands
{
    // Larger commands are limited by their size.
    private const int BytesMax = 1024;

    public static bool IsBulk(ReadOnlyMemory<byte> entry)
    {
        try
        {
            return entry.Length <= BytesMax && !IsPut(entry) && IsBulk(Command.Parser.ParseFrom(entry.Span));
        }
        catch (InvalidProtocolBufferException)
        {
            // Applying the entry reports this.
            return false;
        }
    }

    // Reads only the outer tags, so that the most frequent command is not parsed twice.
    private static bool IsPut(ReadOnlyMemory<byte> entry)
    {
        if (!MemoryMarshal.TryGetArray(entry, out ArraySegment<byte> bytes))
            return false;
        using var input = new CodedInputStream(bytes.Array, bytes.Offset, bytes.Count);
        for (uint tag; (tag = input.ReadTag()) != 0; input.SkipLastField())
        {
            if (WireFormat.GetTagFieldNumber(tag) == Command.PutVersionFieldNumber)
                return true;
        }

        return false;
    }

    // Not ExpandGarbage: 64 workers propose it at once, mostly for a few rows, and clients would wait behind their commands.
    private static bool IsBulk(Command command) => command
        is { ChangeRewind: { HasAdvance: true } or { Restore: not null } or { Purge: not null } or { Expire: not null } }
        or { ChangeLink: { ScanLimit: > 0 } or { Sweep: > 0 } } or { ChangeMove.Sweep: > 0 }
        or { ChangeSite: { HasSweep: true } or { HasResume: true } }
        or { CountUsage: not null } or { CountShapes: not null } or { ChangeCompression.HasMarkKms: true };
}
