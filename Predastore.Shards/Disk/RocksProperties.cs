using RocksDbSharp;

namespace Predastore.Shards.Disk;

/// <summary>Reads the figures that RocksDB keeps of a database.</summary>
internal static class RocksProperties
{
    /// <summary>A property that is a number; 0 if the database does not have it.</summary>
    public static long Number(this RocksDb db, string name) => long.TryParse(db.GetProperty(name), out var number) ? number : 0;
}
