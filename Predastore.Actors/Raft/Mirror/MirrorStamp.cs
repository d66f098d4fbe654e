using System.Globalization;
using System.Text;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Mirror;

/// <summary>
/// Says which copies of a replica are current. Every disk of the node has one in the file <c>copies</c>, also a disk without a
/// copy, so that it can tell that a copy is stale. It is one line, with numbers in hex and lists with commas:
/// <c>predastore-copies 1 REPLICA EPOCH NEEDED settled|open SELF MEMBERS LINEAGE CRC32C</c>.
/// </summary>
/// <param name="Replica">The incarnation of the replica.</param>
/// <param name="Epoch">Grows with every change.</param>
/// <param name="Needed">A start needs so many stamps. With fewer, the missing places may have gone on without these.</param>
/// <param name="Members">The places with a current copy, each by its <see cref="Self"/>.</param>
/// <param name="Lineage">A random number for this epoch, and those of the epochs before it, the newest first.</param>
internal sealed record MirrorStamp(ulong Replica, ulong Epoch, int Needed, ulong[] Members, ulong[] Lineage)
{
    public const string FileName = "copies";
    public const int LineageMax = 64;

    private const string Magic = "predastore-copies", Format = "1";
    private const int FileBytesMax = 16 << 10;

    /// <summary>The random name of the place that has this stamp.</summary>
    public ulong Self { get; init; }

    /// <summary>True if all places had this epoch. Only then may the replica have acknowledged something in it.</summary>
    public bool IsSettled { get; init; }

    /// <summary>The stamp of a folder; null if it has none that can be read.</summary>
    /// <exception cref="IdentityException">A newer program has written it.</exception>
    public static MirrorStamp? Read(IDisk disk, string folder)
    {
        string path = Path.Combine(folder, FileName);
        try
        {
            return disk.Exists(path) ? Parse(Encoding.ASCII.GetString(disk.ReadFile(path, FileBytesMax)), path) : null;
        }
        catch (Exception error) when (error is (IOException and not IdentityException) or InvalidDataException)
        {
            return null;
        }
    }

    /// <inheritdoc cref="Read"/>
    public static MirrorStamp? Parse(string text, string path) => text.TrimEnd('\n').Split(' ') switch
    {
        [Magic, Format, var replica, var epoch, var needed, var state, var self, var members, var lineage, var sum]
            when sum == SumOf(text[..text.LastIndexOf(' ')])
            => new MirrorStamp(Number(replica), Number(epoch), (int)Number(needed), Numbers(members), Numbers(lineage))
            {
                Self = Number(self),
                IsSettled = state == "settled",
            },
        [Magic, not Format, .., var sum] when sum == SumOf(text[..text.LastIndexOf(' ')]) => throw new IdentityException(
            IdentityFault.UnknownFormat, $"a newer version of s3d has written {path}: install that version"),
        _ => null,
    };

    public void Write(IDisk disk, string folder)
        => disk.ReplaceFile(Path.Combine(folder, FileName), Encoding.ASCII.GetBytes(ToString()));

    /// <summary>False if the replica has run under the other stamp, and this one does not come from that.</summary>
    public bool Follows(MirrorStamp other) => !other.IsSettled || Epoch - other.Epoch >= (ulong)Lineage.Length
        || Lineage[Epoch - other.Epoch] == other.Lineage[0];

    public override string ToString()
    {
        string line = $"{Magic} {Format} {Replica:x} {Epoch:x} {Needed:x} {(IsSettled ? "settled" : "open")} {Self:x} "
            + $"{Text(Members)} {Text(Lineage)}";
        return $"{line} {SumOf(line)}\n";
    }

    private static string SumOf(string line) => $"{Crc32C.Of(Encoding.ASCII.GetBytes(line)):x8}";

    private static string Text(ulong[] numbers) => string.Join(',', numbers.Select(number => $"{number:x}"));

    private static ulong[] Numbers(string text) => [.. text.Split(',').Select(Number)];

    private static ulong Number(string text) => ulong.Parse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
}
