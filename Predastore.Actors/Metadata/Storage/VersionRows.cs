using Google.Protobuf;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// Decides under which keys a version is stored. Usually that is its position, and a pointer finds a null version or a foreign
/// ID. From feature level 6, a client's object in a bucket without versioning is a <b>sole version</b> instead: one row under a
/// fixed key. Invariant: a sole version is the only version of its key, so a scan meets all versions in their order. It moves to
/// its position when its key gets another version. A scan that resumes at a position must compare that of the row, not its key.
/// </summary>
internal readonly struct VersionRows(MetadataWriter rows)
{
    private bool HasSoleVersions => rows.FeatureLevel >= Feature.LeanRows;

    /// <summary>The pointer to a version, with its value; null if the version's ID is its position.</summary>
    public static (byte[] Key, byte[] Position)? PointerTo(VersionRow row)
    {
        if (!row.IsNull && row.ForeignId.Length == 0)
            return null;
        byte[] position = new byte[KeySchema.PositionBytes];
        KeySchema.WritePosition(position, row.Position);
        return row.IsNull
            ? (KeySchema.NullVersion(row.BucketId, row.Key), position)
            : (KeySchema.ForeignId(row.BucketId, row.Key, row.ForeignId), position);
    }

    /// <summary>Stores the only version of a key that has none.</summary>
    /// <param name="bucket">Its bucket.</param>
    /// <param name="row">Written by a client.</param>
    public void PutFirst(BucketRow bucket, VersionRow row)
    {
        // A migration adds older versions.
        if (HasSoleVersions && bucket is { Versioning: Versioning.Off, Move: null })
            rows.Put(KeySchema.SoleVersion(row.BucketId, row.Key), row);
        else
            PutAtPosition(row);
    }

    /// <summary>Adds a version, or replaces the one with the same position.</summary>
    public void Put(VersionRow row)
    {
        VersionRow? sole = HasSoleVersions ? rows.SoleVersion(row.BucketId, row.Key) : null;
        bool replacesSole = sole?.Position.Equals(row.Position) == true;
        if (replacesSole && row.IsNull)
        {
            rows.Put(KeySchema.SoleVersion(row.BucketId, row.Key), row);
            return;
        }

        if (sole is not null)
        {
            // The survey of lost versions remembers the keys of rows.
            rows.NoteReference(sole);
            rows.Delete(KeySchema.SoleVersion(row.BucketId, row.Key));
            if (!replacesSole)
                PutAtPosition(sole);
        }

        PutAtPosition(row);
    }

    /// <param name="row">A version that exists.</param>
    public void Delete(VersionRow row)
    {
        if (row.IsNull && HasSoleVersions && KeySchema.SoleVersion(row.BucketId, row.Key) is var sole
            && rows.Now.Get(sole) is not null)
        {
            rows.Delete(sole);
            return;
        }

        rows.Delete(KeySchema.VersionAt(row));
        if (PointerTo(row) is var (pointer, _))
            rows.Delete(pointer);
    }

    private void PutAtPosition(VersionRow row)
    {
        rows.PutRaw(KeySchema.VersionAt(row), row.ToByteArray());
        if (PointerTo(row) is var (pointer, position))
            rows.PutRaw(pointer, position);
    }
}
