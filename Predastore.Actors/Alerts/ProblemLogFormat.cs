using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;

namespace Predastore.Actors.Alerts;

/// <summary>
/// The bytes of a problem log, in its file and between nodes.
/// <code>
/// 0   4  "PLG1"
/// 4   8  digest: the first bytes of the SHA-256 of the rest
/// 12  n  ProblemLog of problem_log.proto
/// </code>
/// </summary>
public static class ProblemLogFormat
{
    /// <summary>Several times a log that is at all its limits.</summary>
    public const int BytesMax = 16 << 20;

    private const int DigestAt = 4, BodyAt = 12;

    private static ReadOnlySpan<byte> Magic => "PLG1"u8;

    public static byte[] Write(ProblemLog log)
    {
        byte[] body = log.ToByteArray();
        return [.. Magic, .. SHA256.HashData(body).AsSpan(0, BodyAt - DigestAt), .. body];
    }

    /// <summary>Equal for equal logs, and never 0.</summary>
    public static ulong DigestOf(ReadOnlySpan<byte> written) => BinaryPrimitives.ReadUInt64LittleEndian(written[DigestAt..]) | 1;

    /// <summary>Null if the bytes are damaged.</summary>
    public static ProblemLog? Read(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length is < BodyAt or > BytesMax || !bytes.StartsWith(Magic)
            || !SHA256.HashData(bytes[BodyAt..]).AsSpan().StartsWith(bytes[DigestAt..BodyAt]))
            return null;
        try
        {
            ProblemLog log = ProblemLog.Parser.ParseFrom(bytes[BodyAt..]);
            bool isWhole = log.Episodes.All(one => one.Text is not null)
                && log.Targets?.Targets.All(one => one.Connection is not null) != false;
            return isWhole ? log : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
