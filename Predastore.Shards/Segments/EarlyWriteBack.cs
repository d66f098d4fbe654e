namespace Predastore.Shards.Segments;

/// <summary>
/// Lets the disk write a large shard while the rest of it arrives, so that the sync of its commit is short. Ranges end at
/// multiples of <see cref="StepBytes"/> in the file, so that the next write touches no page that is being written.
/// </summary>
internal static class EarlyWriteBack
{
    public const int StepBytes = 2 << 20;

    /// <summary>Starts the write-back of the steps that the last <paramref name="count"/> bytes of a slot completed.</summary>
    public static void After(ExtentWriter.Slot slot, int count)
    {
        long end = slot.DataOffset + slot.Length;
        long from = Math.Max(slot.DataOffset, (end - count) / StepBytes * StepBytes);
        long to = end / StepBytes * StepBytes;

        // A small shard is about to be synced anyway.
        if (to - from >= StepBytes / 2)
            slot.Segment.File.StartWriteBack(from, to - from);
    }
}
