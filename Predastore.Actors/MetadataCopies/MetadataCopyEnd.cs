using Predastore.Actors.Metadata;
using Predastore.Actors.Raft;
using Predastore.Shards.Disk;

namespace Predastore.Actors.MetadataCopies;

/// <summary>The last log entry that a copy holds.</summary>
/// <param name="Index">Its log index.</param>
/// <param name="Term">Its term.</param>
/// <param name="Checksum">CRC32C of its data; 0 if unknown. Rolled-back metadata uses indexes and terms again.</param>
/// <param name="TimeMs">When the last command was proposed, in Unix milliseconds.</param>
public sealed record MetadataCopyEnd(ulong Index, ulong Term, uint Checksum, long TimeMs)
{
    internal static bool IsTime(long ms) => ms >= 0 && ms <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    internal bool Matches(Entry entry) => entry.Term == Term && (Checksum == 0 || Checksum == Crc32C.Of(entry.Data.Span));

    /// <summary>The new end after appending one or more entries.</summary>
    internal MetadataCopyEnd After(IReadOnlyList<Entry> entries)
    {
        long timeMs = entries.Reverse().Where(entry => entry.Kind == EntryKind.EntryCommand)
            .Select(entry => Command.Parser.ParseFrom(entry.Data).TimeMs).FirstOrDefault(ms => ms > 0 && IsTime(ms), TimeMs);
        return new MetadataCopyEnd(entries[^1].Index, entries[^1].Term, Crc32C.Of(entries[^1].Data.Span), timeMs);
    }

    internal TailRequest Request(bool all) => new() { Index = Index, Term = Term, Checksum = Checksum, All = all };
}
