using Predastore.Http.Admin.Users;

namespace Predastore.Http.Minio;

/// <summary>What is taken over from MinIO, made from the archives that its client mc writes.</summary>
public sealed class MinioImport
{
    private const int HoldersNamedMax = 20;

    private readonly List<ImportedItem> _items = [];
    private readonly List<ImportResult> _losses = [];

    /// <summary>Everything that carries over. Whatever an item refers to comes before it.</summary>
    public IReadOnlyList<ImportedItem> Items => _items;

    /// <summary>What does not carry over, and why.</summary>
    public IReadOnlyList<ImportResult> Losses => _losses;

    /// <summary>The service accounts whose parent is not in the archive. Those of MinIO's root user are among them.</summary>
    internal List<(string Id, string Secret, string Parent)> KeysWithoutUser { get; } = [];

    /// <summary>Reads archives.</summary>
    /// <param name="iam">What <c>mc admin cluster iam export</c> wrote; null for none.</param>
    /// <param name="buckets">What <c>mc admin cluster bucket export</c> wrote; null for none.</param>
    /// <param name="root">Name of MinIO's root user, whose service accounts become keys of the account itself; null if they stay behind.</param>
    /// <param name="now">Keys that ended before stay behind.</param>
    /// <exception cref="MinioArchiveException">One of them cannot be read, and nothing should be taken over.</exception>
    public static MinioImport Read(string? iam, string? buckets, string? root, DateTimeOffset now)
    {
        var import = new MinioImport();
        if (iam is not null)
            new MinioIdentities(import, iam, MinioArchive.Read(iam, ArchiveKind.Iam), root, now).Read();
        if (buckets is not null)
            MinioBuckets.Read(import, buckets, MinioArchive.Read(buckets, ArchiveKind.Buckets));
        return import;
    }

    /// <summary>Reads one archive as MinIO's admin API has sent it.</summary>
    /// <exception cref="MinioArchiveException">It cannot be read.</exception>
    internal static MinioImport Read(ArchiveKind kind, byte[] archive, string? root, DateTimeOffset now)
    {
        const string Name = "the export of MinIO";
        var import = new MinioImport();
        using var content = new MemoryStream(archive, writable: false);
        IReadOnlyList<ArchiveFile> files = MinioArchive.Read(Name, content, kind);
        if (kind == ArchiveKind.Iam)
            new MinioIdentities(import, Name, files, root, now).Read();
        else
            MinioBuckets.Read(import, Name, files);
        return import;
    }

    internal void Add(ImportedItem item) => _items.Add(item);

    /// <summary>Records in each policy who has it, because the server sees only one batch of items at a time.</summary>
    internal void NameHolders()
    {
        Dictionary<string, ImportedGroup> groups = _items.OfType<ImportedGroup>().ToDictionary(group => group.Name);
        ILookup<string, string> holders = groups.Values
            .SelectMany(group => group.Policies, (group, policy) => (policy, Holder: $"all members of group {group.Name}"))
            .Concat(_items.OfType<ImportedUser>().SelectMany(
                user => user.Policies.Union(user.Groups.SelectMany(group => groups[group].Policies)),
                (user, policy) => (policy, Holder: $"user {user.Name}")))
            .ToLookup(pair => pair.policy, pair => pair.Holder);
        for (int at = 0; at < _items.Count; at++)
        {
            if (_items[at] is not ImportedPolicy policy || holders[policy.Name].ToArray() is not [_, ..] all)
                continue;
            string more = all.Length > HoldersNamedMax ? $"; and {all.Length - HoldersNamedMax} more" : "";
            _items[at] = policy with { Holders = string.Join("; ", all.Take(HoldersNamedMax)) + more };
        }
    }

    internal void Lose(string kind, string name, string reason) => _losses.Add(new ImportResult(kind, name, ImportOutcome.Lost, reason.TrimEnd('.') + "."));
}
