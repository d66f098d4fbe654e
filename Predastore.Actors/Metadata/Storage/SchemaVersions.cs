using System.Buffers.Binary;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// Versions of the metadata's layout. A cluster of feature level N has version N: whoever raises the level writes the version into the same
/// batch, so that a program that does not know the level opens neither the database nor a snapshot of it.
/// </summary>
internal static class SchemaVersions
{
    /// <summary>The version that rows have; null without one.</summary>
    /// <exception cref="InvalidDataException">The row is damaged.</exception>
    public static uint? Of(IKvView view) => view.Get(KeySchema.SchemaVersion) switch
    {
        null => null,
        { Length: 4 } bytes => BinaryPrimitives.ReadUInt32BigEndian(bytes),
        var bytes => throw new InvalidDataException($"the schema version of the metadata database has {bytes.Length} bytes, not 4"),
    };

    /// <summary>Refuses rows of a version that this program does not know.</summary>
    /// <param name="version">Their version.</param>
    /// <param name="what">What has them, for the message.</param>
    /// <param name="max">Highest feature level of this program.</param>
    /// <exception cref="InvalidDataException">It does not know the version.</exception>
    public static void Require(uint version, string what, uint max = FeatureLevels.Max)
    {
        if (version is >= FeatureLevels.Min && version <= max) return;
        throw new InvalidDataException(
            $"{what} has schema {version}, but s3d version {FeatureLevels.Version} reads {FeatureLevels.Min} to {max}: "
            + FeatureLevels.Advice(""));
    }

    /// <summary>The value of <see cref="KeySchema.SchemaVersion"/>.</summary>
    public static byte[] ToBytes(uint version)
    {
        byte[] value = new byte[4];
        BinaryPrimitives.WriteUInt32BigEndian(value, version);
        return value;
    }
}
