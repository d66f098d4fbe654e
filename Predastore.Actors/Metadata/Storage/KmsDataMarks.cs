using Google.Protobuf;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// A version that had SSE-KMS in its migration source still shows it, but has no inner encryption, so its data would shrink. A
/// conversion sees only data rows, so this data is marked as incompressible: whenever such a version is written, and for those of
/// older releases by one scan before the first conversion.
/// </summary>
internal static class KmsDataMarks
{
    public const int StepRowsMax = 2000;

    /// <summary>Returns the number of data rows that it has read.</summary>
    public static int Mark(MetadataWriter rows, VersionRow version)
    {
        if (version.OldKmsKey.Length == 0 || rows.FeatureLevel < Feature.Compression)
            return 0;
        List<DataRow> all = [.. rows.DataOf(version)];
        foreach (DataRow data in all.Where(data => data.Codec == DataCodec.CodecUntried))
            rows.PutData(new DataRow(data) { Codec = DataCodec.CodecIncompressible });
        return all.Count;
    }

    /// <summary>Continues the scan. The history comes last, because versions move into it meanwhile.</summary>
    public static void Scan(MetadataWriter rows, uint limit)
    {
        Counters counters = rows.Counters();
        int left = (int)Math.Clamp(limit, 1, StepRowsMax);
        foreach (byte table in (byte[])[KeySchema.VersionTable, KeySchema.PastTable])
        {
            if (counters.KmsMarked.Span is [var reached, ..] && reached > table)
                continue;
            foreach ((byte[] key, byte[] value) in rows.Page([table], counters.KmsMarked.Span, Math.Max(left, 0) + 1))
            {
                if (left <= 0)
                {
                    counters.KmsMarked = ByteString.CopyFrom(key);
                    return;
                }

                bool isPast = table == KeySchema.PastTable;
                left -= 1 + Mark(rows, isPast ? PastRow.Parser.ParseFrom(value).Version : VersionRow.Parser.ParseFrom(value));
            }
        }

        counters.KmsMarked = Counters.AllCounted;
    }
}
