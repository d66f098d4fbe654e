using static Predastore.Host.Config.SettingTables;

namespace Predastore.Host.Config;

/// <summary>Writes the <c>[[db]]</c> and <c>[[storage]]</c> entries of a cluster file.</summary>
internal static class EntryText
{
    public static string Of(DbEntry db)
        => $"\n[[db]]\nid = {db.Node}\n{PlaceOf(db.Address, db.Path)}{Line("data_port", db.DataPort)}";

    public static string Of(StorageEntry disk, bool isOnlyDisk = false) => $"\n[[storage]]\nid = {disk.Id}\n"
        + (isOnlyDisk && disk.Id == disk.Node ? "" : $"node = {disk.Node}\n") + PlaceOf(disk.Address, disk.Path)
        + Line("control_port", disk.ControlPort) + Line("weight", disk.Weight == 1 ? null : disk.Weight)
        + Line("zone", disk.Zone is "" ? null : disk.Zone) + Line("index_path", disk.IndexPath);

    private static string PlaceOf(HostPort at, string path) => Line("host", at.Host) + Line("port", at.Port) + Line("path", path);

    private static string Line(string key, object? value) => value is null ? "" : $"{key} = {Format(value)}\n";
}
