using Predastore.Host.Deployment.Definition;

namespace Predastore.Host.Deployment.ClusterFiles;

/// <summary>
/// What one host's cluster file changes in the definition. Files may differ for a long time, so each entry has one writer: any
/// file may add a node, but only a node's own file changes it. No file removes anything that is in use. Pure.
/// </summary>
/// <param name="Listed">The nodes of the file.</param>
/// <param name="Own">This node, without the edits that wait for its restart.</param>
/// <param name="Holds">Whether a path of this node holds a disk, or, without a disk ID, a replica.</param>
internal sealed record FileProposal(IReadOnlyList<ClusterMember> Listed, ClusterMember Own, Func<string, uint?, bool> Holds)
{
    /// <summary>Takes an edited file. A running node cannot change its addresses, its paths or its roles.</summary>
    public FileProposal After(IReadOnlyList<ClusterMember> listed)
    {
        ClusterMember edited = listed.First(member => member.Node == Own.Node);
        ClusterMember own = Own with { Location = Own.Location with { Db = edited.HasReplica ? Own.Location.Db : null } };
        return this with
        {
            Listed = listed,
            Own = FileMembers.WithDisks(own, FileMembers.DisksOf(edited).ToDictionary(disk => disk.Key, disk
                => Own.Location.Layouts!.TryGetValue(disk.Key, out DiskLayout? open)
                    ? disk.Value with { Path = open.Path, IndexPath = open.IndexPath }
                    : disk.Value)),
        };
    }

    /// <summary>
    /// Records what needs no quorum: this node's addresses, and the paths of its new disks, which may get data at once.
    /// </summary>
    public ClusterDefinition Announce(ClusterDefinition definition)
    {
        if (definition.Find(Own.Node) is not { Location.IsFromFile: true } known)
            return definition;
        IEnumerable<uint> used = definition.Members.SelectMany(member => member.Disks).Concat(definition.Import!.RemovedDisks);
        known = FileMembers.WithDisks(
            known, known.Location.Layouts!.Concat(FileMembers.DisksOf(Own).ExceptBy(used, disk => disk.Key)));
        return definition.Relocate(Own.Node, FileMembers.MoveTo(known.Location, Own.Location));
    }

    /// <param name="definition">The newest one.</param>
    /// <param name="owns">Whether this node may take a disk that the definition has on another node.</param>
    public ClusterDefinition Apply(ClusterDefinition definition, Func<uint, bool> owns)
    {
        definition = ApplyOwn(Listed.Aggregate(definition, Add), owns);

        // The operator has removed their disks and their replica one by one, and then their entries.
        ClusterMember[] unused = [.. definition.Members.Where(
            one => one is { Location.IsFromFile: true, HasReplica: false, IsLeaving: false, Disks: [] } && Find(one) is null)];
        return definition with
        {
            Members = [.. definition.Members.Except(unused)],
            Import = unused.Aggregate(definition.Import!, (import, member) => import.Without(member)),
            HighestNode = definition.Members.Select(member => member.Node).Append(definition.HighestNode).Max(),
            HighestDisk = definition.Members.SelectMany(member => member.Disks).Append(definition.HighestDisk).Max(),
        };
    }

    /// <summary>
    /// The members that this host works with. It dials the address in its file unless a node has itself told it another, because
    /// after a move or a restore the stored addresses may be those of other machines.
    /// </summary>
    public ClusterDefinition View(ClusterDefinition definition, IReadOnlySet<uint> heard)
    {
        definition = Apply(definition, _ => true);
        HashSet<uint> defined = [.. definition.Members.SelectMany(member => member.Disks)];
        return definition with { Members = [.. definition.Members.Select(See)] };

        ClusterMember See(ClusterMember member)
        {
            if (!member.Location.IsFromFile || Find(member) is not { } listed)
                return member;

            // A data port may be forwarded, so only another control address shows that the file is outdated.
            bool hasMoved = heard.Contains(member.Node) && member.Location.Control != listed.Location.Control;
            MemberLocation at = hasMoved ? member.Location : listed.Location;
            member = member with { Location = FileMembers.MoveTo(member.Location, at) with { Revision = long.MaxValue } };

            // Commands may name entries that are not defined. But hosts without a file must see the same cluster as this one.
            if (definition.HasMembershipPorts && (member.HasReplica || member.Disks.Count > 0))
                return member;
            return FileMembers.WithDisks(
                member with { HasReplica = member.HasReplica || listed.HasReplica },
                FileMembers.DisksOf(member).Concat(FileMembers.DisksOf(listed).Where(disk => !defined.Contains(disk.Key))));
        }
    }

    /// <summary>Where the file and the cluster disagree, and what to do.</summary>
    public IEnumerable<string> Warnings(ClusterDefinition view)
    {
        foreach (ClusterMember gone in Listed.Where(listed => view.Find(listed.Node) is null))
            yield return $"its cluster file lists node {gone.Node}, which was removed: delete the entries of that node";
        foreach (ClusterMember member in view.Members.Where(one => !one.IsLeaving))
        {
            if (WarningOf(member, Find(member)) is { } warning)
                yield return $"its cluster file {warning}";
        }
    }

    private static string? WarningOf(ClusterMember member, ClusterMember? listed)
    {
        (uint node, MemberLocation location) = (member.Node, member.Location);
        if (listed is null)
            return member.Location.IsFromFile ? Omits($"node {node}", $"'s3d admin node remove --node {node}'") : null;
        if (location.Control != listed.Location.Control)
        {
            return $"has node {node} at {listed.Location.Control}, but that node runs at {location.Control}: "
                + (location.IsFromFile ? "correct the file, or restart that node with it" : "give the entry an unused number");
        }

        if (!member.Location.IsFromFile)
            return null;
        if (member.Disks.Except(listed.Disks).FirstOrDefault() is > 0 and var disk)
            return Omits($"disk {disk}", $"'s3d admin disk drain --id {disk}' and then 's3d admin disk remove --id {disk}'");
        if (member.HasReplica && location.Db is not null && !listed.HasReplica)
            return Omits($"the metadata replica of node {node}", $"'s3d admin replica remove --node {node}'");
        return FileMembers.DisksOf(member).FirstOrDefault(one => listed.Location.Layouts![one.Key] is var written
            && (written.Weight, written.Zone) != (one.Value.Weight, one.Value.Zone)) is { Key: > 0 and var other }
            ? $"has another weight or zone for disk {other} than the file of node {node}, which counts: copy the same file to "
                + "every node"
            : null;

        static string Omits(string entry, string command)
            => $"omits {entry}, which stays in use: add it to the file, or run {command}";
    }

    private static ClusterDefinition Add(ClusterDefinition definition, ClusterMember listed)
    {
        FileImport import = definition.Import!;
        if (definition.Find(listed.Node) is not null)
            return definition;
        long revision = definition.Members.Max(member => member.Location.Revision) + 1;
        ClusterMember added = FileMembers.WithDisks(
            listed with { Location = listed.Location with { Revision = revision } },
            FileMembers.DisksOf(listed).ExceptBy(
                definition.Members.SelectMany(member => member.Disks).Concat(import.RemovedDisks), disk => disk.Key));

        // The number of a removed node comes back only with disks that are all new.
        if (import.RemovedNodes.Contains(listed.Node) && added.Disks.Count < Math.Max(1, listed.Disks.Count))
            return definition;
        return definition with
        {
            Members = [.. definition.Members.Append(added).OrderBy(member => member.Node)],
            Import = import with { RemovedNodes = [.. import.RemovedNodes.Except([listed.Node])] },
        };
    }

    private ClusterMember? Find(ClusterMember member) => Listed.FirstOrDefault(listed => listed.Node == member.Node);

    private ClusterDefinition ApplyOwn(ClusterDefinition definition, Func<uint, bool> owns)
    {
        if (definition.Find(Own.Node) is not { Location.IsFromFile: true } known)
            return definition;
        IEnumerable<uint> foreign = definition.Members.Where(other => other.Node != Own.Node)
            .SelectMany(other => other.Disks.Where(id => !other.Location.IsFromFile || !owns(id)));
        ClusterMember own = FileMembers.WithDisks(Own, FileMembers.DisksOf(Own)
            .Concat(known.Location.Layouts!.Where(disk => !Own.Disks.Contains(disk.Key)
                && !Own.Location.Directories.Values.Contains(disk.Value.Path) && Holds(disk.Value.Path!, disk.Key)))
            .ExceptBy(foreign.Concat(definition.Import!.RemovedDisks), disk => disk.Key));

        // Only a new [[db]] entry asks for a replica, so that an old one does not undo 's3d admin replica remove'.
        (bool hasReplica, string? db) = (known.Location.Db, Own.Location.Db) switch
        {
            (null, { } added) => (true, added),
            ({ } omitted, null) => known.HasReplica && Holds(omitted, null) ? (true, omitted) : (false, null),
            (_, var path) => (known.HasReplica, path),
        };
        ClusterMember[] members = [.. definition.Members.Select(one => one with { Disks = [.. one.Disks.Except(own.Disks)] })];
        return (definition with { Members = members })
            .With(known with { Disks = own.Disks, HasReplica = hasReplica }).Relocate(Own.Node, own.Location with { Db = db });
    }
}
