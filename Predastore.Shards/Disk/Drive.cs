using System.Text;

namespace Predastore.Shards.Disk;

/// <summary>The hardware below a directory, so that an operator pulls the right drive.</summary>
/// <param name="Device">Such as <c>/dev/sdb1</c> or <c>/dev/mapper/vg-data</c>; empty if there is no block device.</param>
/// <param name="Serial">The serial number, or those of all drives of a volume, with commas; empty if Linux has none.</param>
public sealed record Drive(string Device, string Serial)
{
    public static readonly Drive Unknown = new("", "");

    private const int LayersMax = 8, SerialsMax = 32, SerialLengthMax = 64;

    // The page "unit serial number" of SCSI has a header of this size.
    private const int SerialPageHeaderBytes = 4;

    /// <summary>
    /// Reads what the kernel noted when it found the drive, so a sleeping drive is not woken. Only a virtual drive is asked, and
    /// may hang: call this on the queue of the disk.
    /// </summary>
    /// <param name="number">The device number of the file system, as <c>8:17</c>.</param>
    /// <param name="source">What was mounted. Btrfs has a device number of its own, and only this names its drive.</param>
    /// <param name="root">Has the directories <c>sys</c> and <c>run</c>.</param>
    public static Drive Of(string number, string source, string root = "/")
    {
        var sysfs = new Sysfs(root);
        string[] devices = sysfs.Follow($"dev/block/{number}") is { } block ? [block] : sysfs.DevicesOfPool(source);
        if (devices is [])
            return Unknown;
        string name = TextOf($"{devices[0]}/dm/name") is { Length: > 0 } mapped
            ? $"mapper/{mapped}"
            : Path.GetFileName(devices[0]).Replace('!', '/');
        IEnumerable<string> serials = devices.SelectMany(device => DrivesOf(device, LayersMax)).Select(sysfs.SerialOf);
        return new($"/dev/{name}", string.Join(", ", serials.Where(serial => serial != "").Distinct().Take(SerialsMax)));
    }

    // A partition lies in the directory of its drive. Device-mapper and software RAID list what they are made of.
    private static IEnumerable<string> DrivesOf(string device, int layersLeft)
    {
        if (File.Exists($"{device}/partition"))
            device = Path.GetDirectoryName(device)!;
        return layersLeft > 0 && TargetsIn($"{device}/slaves") is [_, ..] below
            ? below.SelectMany(part => DrivesOf(part, layersLeft - 1))
            : [device];
    }

    private static string[] TargetsIn(string directory) => [.. EntriesOf(directory).Select(TargetOf).OfType<string>()];

    private static string[] EntriesOf(string directory)
        => Try(() => Directory.GetFileSystemEntries(directory).Order(StringComparer.Ordinal).ToArray()) ?? [];

    private static string? TargetOf(string link)
        => Try(() => new FileInfo(link).LinkTarget) is { } target ? Path.GetFullPath(target, Path.GetDirectoryName(link)!) : null;

    private static string TextOf(string path, int skip = 0)
        => Printable(Encoding.Latin1.GetString([.. (Try(() => ReadStart(path)) ?? []).Skip(skip)]));

    // A file of sysfs claims a length that it does not have.
    private static byte[] ReadStart(string path)
    {
        using FileStream file = File.OpenRead(path);
        byte[] start = new byte[512];
        return start[..file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)];
    }

    // The firmware of a drive chooses these bytes, and they end on terminals.
    private static string Printable(string text) => string.Concat(text.Where(letter => letter is >= ' ' and <= '~')).Trim();

    private static T? Try<T>(Func<T?> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private sealed class Sysfs(string root)
    {
        private const string UdevSerial = "E:ID_SERIAL_SHORT=";

        public string? Follow(string link) => TargetOf(Path.Combine(root, "sys", link));

        public string[] DevicesOfPool(string source)
        {
            string? mounted = source.Split('/') switch
            {
                ["", "dev", "mapper", var name] => Array.Find(
                    TargetsIn(Path.Combine(root, "sys/class/block")), device => TextOf($"{device}/dm/name") == name),
                ["", "dev", var name] => Follow($"class/block/{name}"),
                _ => null,
            };
            return mounted is null ? [] :
            [
                .. EntriesOf(Path.Combine(root, "sys/fs/btrfs")).Select(pool => TargetsIn($"{pool}/devices"))
                    .Where(pool => pool.Contains(mounted)).SelectMany(pool => pool).Prepend(mounted).Distinct(),
            ];
        }

        // In this order: SATA and SAS, NVMe, what udev has found out (USB), and virtio.
        public string SerialOf(string drive)
        {
            Func<string>[] sources =
            [
                () => TextOf($"{drive}/device/vpd_pg80", SerialPageHeaderBytes), () => TextOf($"{drive}/device/serial"),
                () => FromUdev(TextOf($"{drive}/dev")), () => TextOf($"{drive}/serial"),
            ];
            string serial = sources.Select(read => read()).FirstOrDefault(text => text != "", "");
            return serial[..Math.Min(serial.Length, SerialLengthMax)];
        }

        private string FromUdev(string number)
            => Printable((Try(() => File.ReadAllLines(Path.Combine(root, $"run/udev/data/b{number}"))) ?? [])
                .FirstOrDefault(line => line.StartsWith(UdevSerial, StringComparison.Ordinal), UdevSerial)[UdevSerial.Length..]);
    }
}
