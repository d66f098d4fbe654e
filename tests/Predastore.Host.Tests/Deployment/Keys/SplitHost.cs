using Predastore.Host.Config;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Files;
using Predastore.Shards.Disk;
using Predastore.Testing;
using Predastore.Testing.Disk;

namespace Predastore.Host.Tests.Deployment.Keys;

/// <summary>The key files of a host whose mount table gives each directory a drive of its own.</summary>
internal sealed class SplitHost(int drives, int parity) : IDisposable
{
    private readonly TempFolder _temp = new();
    private readonly Guid _cluster = Guid.NewGuid();
    private RedundantKeys _keys = null!;

    public int Hosts { get; init; } = 1;

    public string StateFileSystem { get; init; } = "overlay";

    /// <summary>The drive of each disk.</summary>
    public Func<uint, uint> DriveOf { get; init; } = disk => disk;

    public uint[] Disks { get; } = [.. Enumerable.Range(1, drives).Select(disk => (uint)disk)];

    public uint[] Draining { get; set; } = [];

    public uint[] Removed { get; set; } = [];

    /// <summary>What the last start has found.</summary>
    public (string Master, RootKey? Root) Secrets { get; private set; }

    public string Own(uint disk) => StorePaths.OwnOf(_temp[$"d{disk}"]);

    public string Master(uint disk) => Path.Combine(Own(disk), StoreKeys.MasterName);

    /// <param name="splits">False for a store of a version that did not.</param>
    public SplitHost Create(bool splits = true)
    {
        Start(isNew: true, splits, Disks);
        Array.ForEach(Disks, Format);
        Maintain(isSaved: false);
        return this;
    }

    public void Start(params uint[] absent) => Start(isNew: false, splits: false, [.. Disks.Except(absent).Except(Removed)]);

    public void Maintain(bool isSaved = false)
    {
        var disks = new DiskFacts(new(parity, Hosts), isSaved)
        {
            Own = [.. Disks.Except(Removed)],
            Draining = Draining,
            Removed = Removed,
        };
        _keys.Maintain(_cluster, "us-east-1", MemberKeys.IdsIn(Convert.FromHexString(Secrets.Master)).ToHashSet(), true, disks);
    }

    public void Format(uint disk) => new FileDisk().Format(
        StorePaths.DiskOf(_temp[$"d{disk}"]), new(_cluster, IdentityKind.Storage, disk, Guid.NewGuid(), 0, 1));

    /// <summary>Leaves an empty directory, and returns the place to which the content has gone.</summary>
    public string Pull(uint disk)
    {
        string away = _temp[$"away-{Guid.NewGuid():N}"];
        Directory.Move(Own(disk), away);
        return away;
    }

    public void PutBack(uint disk, string away)
    {
        if (Directory.Exists(Own(disk)))
            Directory.Delete(Own(disk), recursive: true);
        Directory.Move(away, Own(disk));
    }

    /// <summary>True if a file has one of the secrets, or if the shares of these directories give a key.</summary>
    public bool Reveal(params string[] directories)
    {
        byte[][] secrets = [Convert.FromHexString(Secrets.Master), System.Text.Encoding.UTF8.GetBytes(Secrets.Root!.Secret)];
        return HostKey.Combine(directories.SelectMany(own => ShareFile.ReadIn(own)?.Shares ?? [])) is not []
            || directories.SelectMany(Directory.GetFiles).Select(File.ReadAllBytes)
                .Any(file => secrets.Any(secret => file.AsSpan().IndexOf(secret) >= 0));
    }

    public void Dispose() => _temp.Dispose();

    private void Start(bool isNew, bool splits, uint[] disks)
    {
        string[] own = [.. disks.Select(Own)];
        string mounts = $"1 0 250:0 / / rw - {StateFileSystem} none rw\n" + string.Concat(Disks.Select(
            disk => $"{disk + 1} 1 251:{DriveOf(disk)} /{disk} {_temp[$"d{disk}"]} rw - ext4 none rw\n"));
        var splitter = new KeySplitter(_temp["state"]) { ReadMounts = () => new MountTable(mounts, "") };
        KeyFiles.Open(own);
        string? former = Removed.Contains(1u) ? Own(1) : null;
        _keys = new RedundantKeys(own, [], StoreNote.For(drives, null)) { Splitter = splitter, FormerHome = former };
        string[] directories = [.. disks.Select(disk => _temp[$"d{disk}"])];
        if (splits)
            splitter.Begin(directories, directories, new(parity, Hosts));
        PreparedKeys keys = _keys.Prepare(isNew, root: null);
        Secrets = (Convert.ToHexString(MemberKeys.Read(keys.MasterFiles)), keys.Root! with { Source = "" });
    }
}
