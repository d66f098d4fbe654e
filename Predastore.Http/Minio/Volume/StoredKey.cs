using Predastore.Actors.Migration;

namespace Predastore.Http.Minio.Volume;

/// <summary>What the drives of one erasure set have of a key.</summary>
internal sealed class SetFiles
{
    /// <param name="set">The drives.</param>
    /// <param name="files">For each drive, its file of the key; null if it has none, or does not respond.</param>
    /// <param name="denies">For each drive, true if what it lacks is not there.</param>
    public SetFiles(DriveSlot[] set, KeyFile?[] files, IReadOnlyList<bool> denies)
    {
        (Set, Files) = (set, files);
        Parsed = [.. files.Select((file, place) => file is not null ? Parse(file, set[place], isPartial: !denies[place])
            : denies[place] ? XlMeta.None : null)];
    }

    public DriveSlot[] Set { get; }

    public KeyFile?[] Files { get; }

    /// <summary>As <see cref="KeyVote.Of"/> takes them.</summary>
    public XlMeta?[] Parsed { get; }

    /// <summary>The file and the fault of the first damaged <c>xl.meta</c>; null if there is none.</summary>
    public string? Damage { get; private set; }

    /// <summary>True if a version could exist of which no drive has told.</summary>
    public bool MayHideVersions => Damage is not null
        && Parsed.Count(file => file is null or { IsPartial: true }) >= (Set.Length + 1) / 2
        && Parsed.Count(file => file is { Versions.Count: > 0, IsPartial: false }) < (Set.Length + 1) / 2;

    private XlMeta? Parse(KeyFile file, DriveSlot drive, bool isPartial)
    {
        if (file.Damage.Length > 0)
        {
            Damage ??= file.Damage;
            return null;
        }

        try
        {
            XlMeta meta = XlMeta.Parse(file.Versions.Memory);
            return meta.Versions.All(version => version.IsDeleteMarker || version.Distribution.Count == Set.Length)
                ? meta with { IsPartial = isPartial }
                : throw new InvalidDataException("its erasure coding does not fit the number of drives");
        }
        catch (InvalidDataException error)
        {
            Damage ??= $"the xl.meta on {drive.State?.Path}: {error.Message}";
            return null;
        }
    }
}

/// <summary>A key as all drives of a MinIO have it. Any pool can have versions of it.</summary>
internal sealed class StoredKey
{
    private readonly Dictionary<VotedVersion, DriveSlot[]> _sets = new(ReferenceEqualityComparer.Instance);

    /// <param name="key">The key.</param>
    /// <param name="sets">The sets that were asked.</param>
    /// <param name="isSample">True to believe the first drive of each set, because the others are out of reach.</param>
    public StoredKey(string key, IReadOnlyList<SetFiles> sets, bool isSample = false)
    {
        (Key, Sets) = (key, sets);
        foreach (SetFiles set in sets)
        {
            IEnumerable<VotedVersion> versions = isSample
                ? set.Parsed.FirstOrDefault(file => file is { Versions.Count: > 0 })?.Versions
                    .Select(one => new VotedVersion(one, [], null)) ?? []
                : KeyVote.Of(set.Parsed);
            foreach (VotedVersion version in versions)
                _sets[version] = set.Set;
        }

        Versions = KeyVote.Newest(_sets.Keys);
        Damage = sets.FirstOrDefault(set => set.MayHideVersions && !(isSample && Versions.Count > 0))?.Damage;
    }

    public string Key { get; }

    public IReadOnlyList<SetFiles> Sets { get; }

    /// <summary>Those that exist or are undecided, newest first.</summary>
    public IReadOnlyList<VotedVersion> Versions { get; }

    /// <summary>Why the key may have versions that nobody knows; null if all are known.</summary>
    public string? Damage { get; }

    /// <summary>The latest change of its <c>xl.meta</c> on any drive, in ticks.</summary>
    public long Modified => Sets.SelectMany(set => set.Files).Max(file => file?.Modified) ?? 0;

    public DriveSlot[] SetOf(VotedVersion version) => _sets[version];
}
