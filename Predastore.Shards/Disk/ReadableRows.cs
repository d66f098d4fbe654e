using System.Numerics;

namespace Predastore.Shards.Disk;

/// <summary>The keys between two keys, without those two. A null end lies behind all keys.</summary>
internal sealed record KeyGap(byte[] After, byte[]? Before)
{
    public static readonly KeyGap All = new([], null);

    public bool EndsAfter(ReadOnlySpan<byte> key) => Before is null || key.SequenceCompareTo(Before) < 0;
}

/// <summary>Reads the rows of a damaged database, and steps over its bad blocks.</summary>
internal static class ReadableRows
{
    // The search for the end of a bad block tells keys apart up to so many bytes behind the last good key.
    private const int ExtraKeyBytes = 64;

    /// <summary>Gives key and value of every readable row of a range to a delegate, and returns the unreadable ranges.</summary>
    public static List<KeyGap> Read(IKvView view, KeyGap range, Action<byte[], byte[]> take)
    {
        List<KeyGap> gaps = [];
        byte[] last = range.After;
        for (byte[]? from = [.. last, 0]; from is not null && range.EndsAfter(from);)
        {
            using IKvCursor cursor = view.Cursor();
            bool moved = Try(() => cursor.Seek(from));
            for (; moved && cursor.Valid && range.EndsAfter(cursor.Key); moved = Try(cursor.Next))
                take(last = cursor.Key.ToArray(), cursor.Value.ToArray());
            if (moved)
                break;
            from = FirstReadableAfter(view, from.AsSpan().SequenceCompareTo(last) > 0 ? from : last);
            gaps.Add(new KeyGap(last, from is not null && range.EndsAfter(from) ? from : range.Before));
        }

        return gaps;
    }

    /// <summary>Runs a read; false if it meets a bad block.</summary>
    public static bool Try(Action read)
    {
        try
        {
            read();
            return true;
        }
        catch (KvException error) when (error.Failure == KvFailure.Damaged)
        {
            return false;
        }
    }

    // A seek fails as long as it lands in the bad block. So treat keys as numbers, double the step, and then halve it.
    private static byte[]? FirstReadableAfter(IKvView view, byte[] key)
    {
        int width = key.Length + ExtraKeyBytes;
        BigInteger bad = new BigInteger(key, isUnsigned: true, isBigEndian: true) << (8 * ExtraKeyBytes);
        BigInteger end = (BigInteger.One << (8 * width)) - 1, good = bad + 1;
        byte[]? found = null;
        for (BigInteger step = 2; good < end && !Seeks(good); step *= 2)
            (bad, good) = (good, BigInteger.Min(end, good + step));
        while (good - bad > 1)
        {
            BigInteger middle = (bad + good) / 2;
            (bad, good) = Seeks(middle) ? (bad, middle) : (middle, good);
        }

        return found;

        bool Seeks(BigInteger number) => Try(() =>
        {
            byte[] digits = number.ToByteArray(isUnsigned: true, isBigEndian: true);
            using IKvCursor cursor = view.Cursor();
            cursor.Seek([.. new byte[width - digits.Length], .. digits]);
            found = cursor.Valid ? cursor.Key.ToArray() : null;
        });
    }
}
