using Predastore.Actors.Raft.Bootstrap;
using Predastore.Shards;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Mirror;

/// <summary>What a replica asks of its copies.</summary>
/// <param name="Replica">Its incarnation.</param>
/// <param name="Cluster">
/// Only disks of this cluster get a copy. Null while the cluster is made, and no disk belongs to it.
/// </param>
/// <param name="Copies">How many there should be, with the one in its own folder.</param>
/// <param name="Losses">How many places a start may miss.</param>
internal sealed record MirrorWish(ulong Replica, Guid? Cluster, int Copies, int Losses)
{
    /// <summary>The directories of slow disks. Every write waits for all members, so their copies move to other disks.</summary>
    public IReadOnlyCollection<string> SlowDisks { get; init; } = [];

    /// <summary>A single copy must be in the replica's own directory, however slow that is.</summary>
    public bool Avoids(MirrorPlace place) => Copies > 1 && place.Disk is { } disk && SlowDisks.Contains(disk);
}

/// <summary>
/// Drops copies that have vanished, makes missing ones while the replica runs, and deletes the others. One thread.
/// </summary>
internal sealed class MirrorKeeper(MirrorSet set, MirrorDatabases databases, TimeSpan patience, TimeProvider time)
{
    private const string ProbeName = MirrorStamp.FileName + ".probe";

    private static readonly TimeSpan RetryMax = TimeSpan.FromMinutes(10);

    // A disk that fails again and again would otherwise get a whole copy each time.
    private readonly Dictionary<MirrorPlace, (int Count, long At)> _tries = [];

    private IDisk Disk => set.Disk;

    private MirrorPlace Own => set.Places[0];

    public void Keep(MirrorWish wish, CancellationToken cancel)
    {
        if (Own.Id == 0 && set.Members.Contains(Own))
        {
            if (wish.Copies == 1)
                return;
            (set.Replica, Own.Id) = (wish.Replica, MirrorSet.NewId());
            set.Stamp();
        }

        set.Check(place => Look(place, wish));
        MirrorPlace[] used = wish.Copies == 1 && set.Members.Contains(Own) ? [Own] : [.. set.Places];
        Enlist(used, wish);
        MirrorPlace[] roomy = wish.Copies > 1 ? MirrorSpace.WithRoom(set) : [.. set.Places];
        bool IsUnfit(MirrorPlace place) => wish.Avoids(place) || !roomy.Contains(place);
        foreach (MirrorPlace place in used.Where(place => place.Id != 0 && !set.Members.Contains(place)).OrderBy(IsUnfit))
        {
            if (NeedsCopy(place, wish, IsUnfit) && IsDue(place))
                Build(place, wish, cancel);
        }

        while (set.Members.Count > wish.Copies)
        {
            MirrorPlace extra = set.Members.FirstOrDefault(IsUnfit) ?? set.Members.Last(place => place != Own);
            set.DropSurplus(extra, wish.Copies);
        }

        if (set.Members.Count == wish.Copies)
            Tidy(used, wish, cancel);
    }

    // A slow or full member is dropped only after its replacement is complete. Such a disk gets a copy if no other can take it.
    private bool NeedsCopy(MirrorPlace place, MirrorWish wish, Func<MirrorPlace, bool> isUnfit) => isUnfit(place)
        ? set.Members.Count < wish.Copies
        : place == Own || set.Members.Count(member => !isUnfit(member)) < wish.Copies;

    private void Look(MirrorPlace place, MirrorWish wish)
    {
        // A slow disk would delay the replacement of a lost copy.
        if (wish.Avoids(place) && !set.Members.Contains(place))
            return;
        bool isWhole = wish.Cluster is null || !set.Members.Contains(place)
            || (Disk.Exists(place[IdentityFile.Name]) && Disk.Exists(RocksKvFactory.MarkOf(place[MirrorFiles.Journal])));
        if (!isWhole || MirrorStamp.Read(Disk, place.Folder)?.Self != place.Id)
            throw new IOException($"{place.Folder} has disappeared, or cannot be read");
    }

    // A place gets a stamp before anything else changes in it, so that half a copy never counts as an old whole one.
    private void Enlist(MirrorPlace[] used, MirrorWish wish)
    {
        MirrorPlace[] fresh = [.. used.Where(place => place.Id == 0 && IsFree(place) && IsDue(place) && Prepare(place, wish))];
        int needed = Math.Max(1, used.Length - wish.Losses);
        if (fresh.Length == 0 && needed == set.Needed)
            return;
        lock (set.Gate)
        {
            foreach (MirrorPlace place in fresh)
                place.Id = MirrorSet.NewId();
            set.Needed = needed;
            set.Stamp();
        }

        foreach (MirrorPlace place in fresh.Where(place => place.Id == 0))
            Count(place);
    }

    // Only a disk that the node has accepted has an identity. So nothing goes into the mount point of a missing disk.
    private bool Prepare(MirrorPlace place, MirrorWish wish)
    {
        bool isThere = false, isRetry = _tries.ContainsKey(place) || place.Trouble is not null;
        return Run(place, patience, () =>
        {
            isThere = place.Disk is not { } disk ? Disk.Exists(Path.GetDirectoryName(place.Folder)!)
                : wish.Cluster is { } cluster ? IdentityFile.TryRead(Disk, disk)?.ClusterId == cluster
                : Disk.Exists(disk);
            if (!isThere)
                return;
            Disk.CreateDurableDirectory(place.Folder, existing: place.Disk ?? Path.GetDirectoryName(place.Folder));

            // A stamp that fails holds up the journal, and delays the next try by up to minutes.
            if (isRetry)
            {
                Disk.ReplaceFile(place[ProbeName], [0]);
                Disk.DeleteFile(place[ProbeName]);
            }
        }) && isThere;
    }

    private void Build(MirrorPlace place, MirrorWish wish, CancellationToken cancel)
    {
        if (wish.Cluster is null)
        {
            if (Run(place, patience, () => Clear(place, wish, null, null)))
                Join(place, null);
            return;
        }

        if (databases.Running is not { } state || !IsFree(place))
            return;
        Count(place);
        StaleMirrors.VerifySuccessor(state, cancel);
        long flushes = state.Flushes;
        // The first pass copies nearly everything while the replica goes on flushing.
        if (!Run(place, RetryMax, () => Clear(place, wish, state, state.Name)) || !CopyState())
            return;
        lock (state.FlushGate)
        {
            // Without a flush since, the journal still reaches back to the first pass. A pass costs a slow primary many syncs.
            if (state.Flushes == flushes || CopyState())
                Join(place, state);
        }

        bool CopyState()
        {
            if (state.CopyTo([place], areMembers: false, cancel) is not [var (_, error)])
                return true;
            place.Trouble = error.Message;
            return false;
        }
    }

    private void Join(MirrorPlace place, MirroredState? state)
    {
        lock (set.Gate)
        {
            MirroredJournal? journal = databases.Journal;
            bool isSameReplica = state is null || (journal is not null && databases.Running == state);
            if (!isSameReplica || place.Id == 0)
                return;
            bool isWhole = Run(place, 4 * patience, () =>
            {
                // The journal is about to name a received state, which only the earlier members have.
                if (state is not null && Disk.List(set.Primary[MirrorFiles.State]).Count(
                    name => !name.StartsWith(ReplicaFolder.OutgoingPrefix, StringComparison.Ordinal)
                        && Disk.Exists(RocksKvFactory.MarkOf(Path.Combine(set.Primary[MirrorFiles.State], name)))) > 1)
                    throw new IOException($"{place.Folder} waits until a snapshot is installed");
                foreach (string name in MirrorFiles.Small(Disk, set.Primary))
                    MirrorFiles.Copy(Disk, name, set.Primary, place);
                journal?.CopyTo(place);
            });
            if (isWhole)
                set.Add(place);
            else
                journal?.Close(place);
        }
    }

    // All wanted copies are there, so the rest is of no use.
    private void Tidy(MirrorPlace[] used, MirrorWish wish, CancellationToken cancel)
    {
        MirroredState? verified = null;
        foreach (MirrorPlace place in set.Places.Except(set.Members).Where(place => place.Id != 0 && IsFree(place)))
        {
            bool hasCopy = false;
            if (wish.Avoids(place) || !Run(place, patience, () => hasCopy = StaleMirrors.IsAt(Disk, place)))
                continue;
            if (hasCopy && verified is null)
            {
                if (databases.Running is not { } state || !IsDue(place))
                    continue;
                Count(place);
                StaleMirrors.VerifySuccessor(state, cancel);
                verified = state;
            }

            if (!Run(place, RetryMax, () => Clear(place, wish, verified, null)) || used.Contains(place))
                continue;
            lock (set.Gate)
                place.Id = 0;
            Run(place, RetryMax, () =>
            {
                Disk.DeleteFile(place[MirrorStamp.FileName]);
                if (!Disk.List(place.Folder).Any(name => Directory.Exists(place[name])))
                    Disk.DeleteDirectory(place.Folder);
            });
        }
    }

    private void Clear(MirrorPlace place, MirrorWish wish, MirroredState? verified, string? keptState)
    {
        StaleMirrors.Preserve(Disk, place, wish.Replica, verified);
        MirrorFiles.Clear(Disk, place, keptState);
    }

    private bool IsFree(MirrorPlace place) => !place.IsStuck && databases.States.All(state => state.Place != place);

    private bool IsDue(MirrorPlace place) => !_tries.TryGetValue(place, out (int Count, long At) last)
        || time.GetElapsedTime(last.At) >= RetryDelay(last.Count);

    // 0, 3, 15, 63 seconds and so on: the first retry does not wait.
    private static TimeSpan RetryDelay(int tries)
    {
        TimeSpan second = TimeSpan.FromSeconds(1);
        return ExponentialBackoff.Delay(tries - 1, second, RetryMax + second, factor: 4) - second;
    }

    private void Count(MirrorPlace place)
    {
        bool isRecent = _tries.TryGetValue(place, out (int Count, long At) last) && time.GetElapsedTime(last.At) < 6 * RetryMax;
        _tries[place] = (isRecent ? last.Count + 1 : 1, time.GetTimestamp());
    }

    private static bool Run(MirrorPlace place, TimeSpan limit, Action work)
    {
        Task running = place.Start(work);
        Task.WaitAny([running], limit);
        if (place.Outcome(running) is not { } error)
            return true;
        place.Trouble = error.Message;
        return false;
    }
}
