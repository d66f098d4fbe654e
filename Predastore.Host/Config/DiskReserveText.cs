using System.Globalization;
using Predastore.Http.Admin;
using Predastore.Shards.Disk;

namespace Predastore.Host.Config;

/// <summary>Reads the value of <c>disk_reserve</c> and <c>S3D_DISK_RESERVE</c>.</summary>
internal static class DiskReserveText
{
    private const int PercentMax = 50;

    // A smaller number is probably a percentage without its sign.
    private const ulong BytesMin = 1_000_000, BytesMax = 1UL << 50;

    public static DiskReserve Parse(string text, Func<string, Exception> wrong)
    {
        if (text is [.. var digits, '%']
            && int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out int percent) && percent <= PercentMax)
            return new DiskReserve(percent, IsPercent: true);
        return ByteSizes.Parse(text) is >= BytesMin and <= BytesMax and ulong bytes
            ? new DiskReserve((long)bytes)
            : throw wrong($"\"{text}\" is not a disk reserve; write a size from 1MB to 1PiB, such as \"20GiB\", "
                + $"or a whole percentage from \"0%\" to \"{PercentMax}%\"");
    }
}
