using Microsoft.Extensions.Time.Testing;
using Predastore.Host.Standalone;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;

namespace Predastore.Host.Tests.Standalone;

/// <summary>The home of a store gets the keys and the note that only its other folders have.</summary>
public sealed class KeySpreadSpecs : IDisposable
{
    private static readonly string[] Owns = ["home", "second", "third"];
    private static readonly byte[] Note = "predastore-store 1 3 2 1 us-east-1\n"u8.ToArray();

    private readonly TempFolder _folder = new();

    public KeySpreadSpecs() => Array.ForEach(Owns, own => Directory.CreateDirectory(_folder[$"{own}/disk"]));

    [Fact]
    public void Home_should_get_every_master_key_and_keep_its_own_first()
    {
        Write("home", StoreKeys.MasterName, Keys(1));
        Write("second", StoreKeys.MasterName, Keys(2, 1));
        Write("third", StoreKeys.MasterName, Keys(3));

        Spread().Gather();

        Assert.Equal(Keys(1, 2, 3), Read("home", StoreKeys.MasterName));
        Assert.Equal(Keys(3), Read("third", StoreKeys.MasterName));
    }

    [Fact]
    public void Key_that_the_operator_keeps_elsewhere_should_not_come_to_the_home()
    {
        File.WriteAllBytes(_folder["named.key"], Keys(2));
        Write("second", StoreKeys.MasterName, Keys(2));

        KeySpread spread = Spread(_folder["named.key"]);
        spread.Gather();

        Assert.Equal([_folder[$"second/{StoreKeys.MasterName}"]], spread.Leftovers);
    }

    [Fact]
    public void Damaged_files_should_be_passed_over_and_a_damaged_note_be_replaced()
    {
        Write("home", StoreNote.FileName, "rubbish"u8.ToArray());
        Write("second", StoreNote.FileName, "other rubbish"u8.ToArray());
        Write("second", StoreKeys.MasterName, Keys(2)[1..]);
        Write("third", StoreNote.FileName, Note);
        Write("third", StoreKeys.MasterName, Keys(3));

        Spread().Gather();

        Assert.Equal(Note, Read("home", StoreNote.FileName));
        Assert.Equal(Keys(3), Read("home", StoreKeys.MasterName));
    }

    [Theory]
    [InlineData(1, "second")]
    [InlineData(-1, "home")]
    public void Newer_root_key_should_win(int daysNewer, string winner)
    {
        foreach (string own in Owns[..2])
            File.WriteAllText(_folder[$"{own}/{StoreKeys.RootName}"], own);
        File.SetLastWriteTimeUtc(_folder[$"second/{StoreKeys.RootName}"], DateTime.UtcNow.AddDays(daysNewer));

        Spread().Gather();

        Assert.Equal(winner, File.ReadAllText(_folder[$"home/{StoreKeys.RootName}"]));
    }

    [Fact]
    public void Renewed_home_should_get_its_keys_once_the_node_has_accepted_the_disk()
    {
        var time = new FakeTimeProvider();
        Write("second", StoreNote.FileName, Note);
        Write("second", StoreKeys.MasterName, Keys(2));
        using ITimer? watch = Spread().Watch(time);

        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Empty(Directory.GetFiles(_folder["home"]));

        Write("home", $"disk/{IdentityFile.Name}", []);
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(Keys(2), Read("home", StoreKeys.MasterName));

        // The operator has moved the key to a safe place.
        File.Delete(_folder[$"home/{StoreKeys.MasterName}"]);
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal([_folder[$"home/{StoreNote.FileName}"]], Directory.GetFiles(_folder["home"]));
    }

    public void Dispose() => _folder.Dispose();

    private static byte[] Keys(params byte[] fills)
        => [.. fills.SelectMany(fill => Enumerable.Repeat(fill, MasterKey.SizeBytes))];

    private KeySpread Spread(params string[] named)
        => new(new StoreFolders(_folder["home"], [.. Owns.Select(own => _folder[$"{own}/disk"])], null), named);

    private void Write(string own, string name, byte[] bytes) => File.WriteAllBytes(_folder[$"{own}/{name}"], bytes);

    private byte[] Read(string own, string name) => File.ReadAllBytes(_folder[$"{own}/{name}"]);
}
