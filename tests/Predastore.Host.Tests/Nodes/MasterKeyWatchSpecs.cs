using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Host.Features.Keys;
using Predastore.Shards.Crypto;
using Xunit;

namespace Predastore.Host.Tests.Nodes;

public sealed class MasterKeyWatchSpecs : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Key_that_is_added_to_the_file_should_be_taken_and_one_that_is_needed_kept()
    {
        string file = _folder["master.key"], next = _folder["new.key"];
        MasterKeyFile.Create(file);
        MasterKeyFile.Create(next);
        byte[] first = File.ReadAllBytes(file), second = File.ReadAllBytes(next);
        using MasterKeys keys = MasterKeys.Load(file);
        ulong old = keys.Current.Id;
        Assert.True(keys.Follow(Guid.Empty, keys.Current.Fingerprint(Guid.Empty), new HashSet<ulong>()));
        var watch = new MasterKeyWatch([file], keys, NullLogger.Instance);

        Put(file, [.. second, .. first]);
        watch.Look();
        Assert.Single(keys.All);
        watch.Look();
        Assert.Equal(2, keys.All.Count);
        Assert.Equal(old, keys.Current.Id);

        Put(file, second);
        watch.Look();
        watch.Look();
        Assert.Equal(2, keys.All.Count);
        Assert.Contains(MasterKey.NameOf(old), Assert.Single(watch.Warnings()), StringComparison.Ordinal);
        Put(file, [1, 2, 3]);
        watch.Look();
        watch.Look();
        Assert.Equal(old, keys.Current.Id);
    }

    [Fact]
    public void Retired_key_that_is_removed_before_the_node_has_heard_should_end_its_warning()
    {
        (string file, byte[] second) = (_folder["master.key"], NewKey("new.key"));
        Put(file, [.. NewKey("master.key"), .. second]);
        using MasterKeys keys = MasterKeys.Load(file);
        byte[] current = keys.All[1].Fingerprint(Guid.Empty);
        keys.Follow(Guid.Empty, current, new HashSet<ulong> { keys.All[0].Id });
        var watch = new MasterKeyWatch([file], keys, NullLogger.Instance);
        Put(file, second);
        watch.Look();
        watch.Look();
        Assert.Single(watch.Warnings());

        keys.Follow(Guid.Empty, current, new HashSet<ulong>());
        watch.Look();

        Assert.Empty(watch.Warnings());
        Assert.Single(keys.All);
    }

    [Fact]
    public void New_key_should_be_loaded_once_its_permissions_are_corrected()
    {
        (string file, byte[] first) = (_folder["master.key"], NewKey("master.key"));
        using MasterKeys keys = MasterKeys.Load(file);
        var watch = new MasterKeyWatch([file], keys, NullLogger.Instance);
        Put(file, [.. first, .. NewKey("new.key")]);
        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.OtherRead);
        watch.Look();
        watch.Look();
        Assert.Single(keys.All);

        File.SetUnixFileMode(file, UnixFileMode.UserRead);
        watch.Look();

        Assert.Equal(2, keys.All.Count);
    }

    private byte[] NewKey(string name)
    {
        MasterKeyFile.Create(_folder[name]);
        return File.ReadAllBytes(_folder[name]);
    }

    private static void Put(string file, byte[] bytes) => File.WriteAllBytes(file, bytes);
}
