using Predastore.Actors.Raft.Journal;
using Predastore.Actors.Raft.Repair;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Mirror;

/// <summary>Decides what happens to the files of a place that is no member, before it is rebuilt or cleared.</summary>
internal static class StaleMirrors
{
    /// <summary>True if a place has a journal or a state.</summary>
    public static bool IsAt(IDisk disk, MirrorPlace place)
        => disk.Exists(place[MirrorFiles.Journal]) || disk.Exists(place[MirrorFiles.State]);

    /// <summary>Reads the whole copy that is in use. Until it is known to be sound, an old copy may be the last one.</summary>
    /// <exception cref="KvException">It is damaged.</exception>
    public static void VerifySuccessor(MirroredState state, CancellationToken cancel)
    {
        string? damage = RocksVerifier.FindDamage(() => state.Calls.RunLong(() =>
        {
            JournalCheck.Read(state.Place[MirrorFiles.Journal]);
            RocksVerifier.VerifyTables(state.Place[state.Name], _ => cancel.ThrowIfCancellationRequested());
        }));
        if (damage is not null)
            throw new KvException(KvFailure.Damaged, damage);
    }

    /// <summary>Moves an old copy out of the way, unless it is merely an earlier version of the verified one.</summary>
    /// <param name="disk">Has the place.</param>
    /// <param name="place">No member.</param>
    /// <param name="replica">The incarnation of the replica.</param>
    /// <param name="verified">The state that has passed <see cref="VerifySuccessor"/>; null if there is none yet.</param>
    public static void Preserve(IDisk disk, MirrorPlace place, ulong replica, MirroredState? verified)
    {
        if (!IsAt(disk, place))
        {
            place.IsSuspect = false;
            return;
        }

        string[] files = [.. MirrorFiles.Entries(disk, place).Select(name => place[name])];
        var quarantine = new Quarantine(disk, place.Folder);
        if (verified is null || (IncarnationOf(disk, place) ?? replica) != replica)
        {
            // It has another history, which may be newer than the one that was restored.
            quarantine.Move(files, place[$"{MirrorSettings.SetAsidePrefix}{MirrorSet.NewId():x}"]);
        }
        else if (place.IsSuspect || !Opens(disk, place, verified.Name))
        {
            quarantine.Add(files);
            quarantine.Trim();
        }

        place.IsSuspect = false;
    }

    // A copy that was not finished has no journal. Its tables are checked one by one, and used again.
    private static bool Opens(IDisk disk, MirrorPlace place, string state)
    {
        try
        {
            if (disk.Exists(place[MirrorFiles.Journal]))
            {
                JournalCheck.Read(place[MirrorFiles.Journal]);
                RocksReader.Open(place[state])?.Dispose();
            }

            return true;
        }
        catch (KvException)
        {
            return false;
        }
    }

    private static ulong? IncarnationOf(IDisk disk, MirrorPlace place)
    {
        try
        {
            return IdentityFile.TryRead(disk, place.Folder)?.Incarnation;
        }
        catch (IdentityException)
        {
            place.IsSuspect = true;
            return null;
        }
    }
}
