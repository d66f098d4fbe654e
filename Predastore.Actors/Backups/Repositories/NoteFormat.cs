using System.Security.Cryptography;
using Google.Protobuf;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>A small file of a repository: a protobuf message, and its SHA-256.</summary>
internal static class NoteFormat
{
    public static byte[] Write(IMessage message)
    {
        byte[] body = message.ToByteArray();
        return [.. body, .. SHA256.HashData(body)];
    }

    /// <summary>Null if it is damaged.</summary>
    public static SnapshotManifest? ReadNote(byte[] file) => Read(file, SnapshotManifest.Parser) is { Tables: { } tables } note
        && IsSound(tables) && IsTime(note.BeganMs) && IsTime(note.EndedMs) ? note : null;

    /// <summary>Null if it is damaged.</summary>
    public static TableSet? ReadTables(byte[] file)
        => Read(file, TableSet.Parser) is { } tables && IsSound(tables) ? tables : null;

    /// <exception cref="InvalidDataException">It is damaged.</exception>
    public static DataLocation ReadPlace(ReadOnlySpan<byte> value) => Parse(value, DataLocation.Parser) is { } place
        && place.Extents.All(extent => RepositoryNames.IsPlain(extent.Pack) && extent is { Slot: >= 0, Piece: >= 0, Count: > 0 }
            && (long)extent.Slot + extent.Count <= PackIndex.SlotsMax)
        ? place : throw new InvalidDataException("the place of an object is damaged");

    private static bool IsTime(long ms) => ms >= 0 && ms <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    private static bool IsSound(TableSet tables) => tables.Rows.Concat(tables.Places).All(layer =>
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
