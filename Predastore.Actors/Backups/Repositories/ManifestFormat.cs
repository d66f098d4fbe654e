using System.Security.Cryptography;
using Google.Protobuf;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>The format of manifests and checkpoints: a protobuf message followed by its SHA-256.</summary>
internal static class ManifestFormat
{
    public static byte[] Write(IMessage message)
    {
        byte[] body = message.ToByteArray();
        return [.. body, .. SHA256.HashData(body)];
    }

    /// <summary>Null if it is damaged.</summary>
    public static SnapshotManifest? ReadManifest(byte[] file)
    {
        SnapshotManifest? manifest = Read(file, SnapshotManifest.Parser);
        return manifest is { Tables: not null } && IsValid(manifest.Tables)
            && IsTime(manifest.BeganMs) && IsTime(manifest.EndedMs) ? manifest : null;
    }

    /// <summary>Null if it is damaged.</summary>
    public static TableSet? ReadTables(byte[] file)
        => Read(file, TableSet.Parser) is { } tables && IsValid(tables) ? tables : null;

    /// <exception cref="InvalidDataException">It is damaged.</exception>
    public static DataLocation ReadLocation(ReadOnlySpan<byte> value)
        => Parse(value, DataLocation.Parser) is { } location && location.Extents.All(IsValid)
            ? location : throw new InvalidDataException("the location record of an object is damaged");

    private static bool IsValid(PackExtent extent) => RepositoryNames.IsPlain(extent.Pack)
        && extent is { Slot: >= 0, Piece: >= 0, Count: > 0 } && (long)extent.Slot + extent.Count <= PackIndex.SlotsMax;

    private static bool IsTime(long ms) => ms >= 0 && ms <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    private static bool IsValid(TableSet tables) => tables.Rows.Concat(tables.Locations).All(layer =>
        RepositoryNames.IsPlain(layer.Name) && layer.Files.All(file => file.IndexAt > 0 && file.Bytes > file.IndexAt));

    public static T? Read<T>(ReadOnlySpan<byte> file, MessageParser<T> parser)
        where T : class, IMessage<T>
        => file.Length >= SHA256.HashSizeInBytes && file.EndsWith(SHA256.HashData(file[..^SHA256.HashSizeInBytes]))
            ? Parse(file[..^SHA256.HashSizeInBytes], parser) : null;

    private static T? Parse<T>(ReadOnlySpan<byte> bytes, MessageParser<T> parser)
        where T : class, IMessage<T>
    {
        try
        {
            return parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
