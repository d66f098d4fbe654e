using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Admin.Rewind;

/// <summary>
/// Where a dry run continues. A cursor can hold whole version rows, and names the key that is read next. So that of a team is
/// encrypted, and fits only the bucket and the keys for which it was issued.
/// </summary>
internal static class PlanCursor
{
    private const int NonceBytes = 12, TagBytes = 16, HeadBytes = NonceBytes + TagBytes;

    public static string Format(PlanRestore position, StartRestore start, MasterKey master)
    {
        byte[] plain = position.ToByteArray();
        if (start.Limits is null)
            return Convert.ToBase64String(plain);
        Span<byte> cursor = new byte[HeadBytes + plain.Length];
        RandomNumberGenerator.Fill(cursor[..NonceBytes]);
        using AesGcm cipher = CipherOf(start, master);
        cipher.Encrypt(cursor[..NonceBytes], plain, cursor[HeadBytes..], cursor[NonceBytes..HeadBytes]);
        return Convert.ToBase64String(cursor);
    }

    /// <exception cref="AdminException">The text is not a cursor of this restore.</exception>
    public static PlanRestore Parse(string? text, StartRestore start, MasterKey master)
    {
        ReadOnlySpan<byte> cursor = RewindInput.Cursor(text).Span;
        try
        {
            if (start.Limits is null || cursor.IsEmpty)
                return PlanRestore.Parser.ParseFrom(cursor);
            if (cursor.Length < HeadBytes)
                throw RewindInput.Invalid(RewindInput.BadCursor);
            byte[] plain = new byte[cursor.Length - HeadBytes];
            using AesGcm cipher = CipherOf(start, master);
            cipher.Decrypt(cursor[..NonceBytes], cursor[HeadBytes..], cursor[NonceBytes..HeadBytes], plain);
            return PlanRestore.Parser.ParseFrom(plain);
        }
        catch (Exception error) when (error is InvalidProtocolBufferException or CryptographicException)
        {
            throw RewindInput.Invalid(RewindInput.BadCursor);
        }
    }

    private static AesGcm CipherOf(StartRestore start, MasterKey master)
    {
        var selection = new StartRestore
        {
            Point = new RewindPoint { BucketId = start.Point.BucketId },
            Prefix = start.Prefix,
            Keys = { start.Keys.Order(StringComparer.Ordinal) },
        };
        return new AesGcm(master.Mark([.. "predastore/1/plan-cursor\0"u8, .. selection.ToByteArray()]), TagBytes);
    }
}
