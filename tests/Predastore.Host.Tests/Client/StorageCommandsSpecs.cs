using Predastore.Host.Tests.Commands;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Storages;
using Xunit;

namespace Predastore.Host.Tests.Client;

public sealed class StorageCommandsSpecs : IDisposable
{
    private readonly CommandRunner _runner = RealDoor.Runner();
    private readonly FakeStorages _storages = new();

    public void Dispose() => _runner.Dispose();

    [Fact]
    public async Task Verbs_should_reach_their_actions_with_the_ids_given_and_show_the_ring()
    {
        await using RealDoor door = await RealDoor.StartAsync(_storages.Actions());
        Assert.Equal(0, await RunAsync(door, "list"));
        Assert.Equal(0, await RunAsync(door, "add", "--id", "6", "7"));
        Assert.Equal(0, await RunAsync(door, "drain", "--id", "5"));
        Assert.Equal(0, await RunAsync(door, "remove", "--id", "5"));
        Assert.Equal(0, await RunAsync(door, "replace", "--id", "4", "--by", "8"));
        Assert.Equal(6, await RunAsync(door, "scrub"));
        Assert.Equal(["list", "add 6,7", "drain 5", "remove 5", "replace 4 by 8", "scrub "], _storages.Calls);
        foreach (string expected in new[] { "ring epoch 3, 1 disk, 5 shards per object", "draining", "1,234", "zone [a]", "Scrub started on disks 1, 2" })
            Assert.Contains(expected, _runner.Out.ToString());
        Assert.Contains("Not started on disks 3", _runner.Out.ToString());
    }

    [Fact]
    public async Task Refusal_should_be_one_line_and_an_exit_code()
    {
        await using RealDoor door = await RealDoor.StartAsync(_storages.Actions());
        Assert.NotEqual(0, await RunAsync(door, "remove", "--id", "9"));
        Assert.Contains("data rows still name storage id 9", _runner.Error.ToString());
        Assert.NotEqual(0, await RunAsync(door, "add"));
    }

    [Fact]
    public async Task List_should_show_names_drives_and_what_has_failed()
    {
        await using RealDoor door = await RealDoor.StartAsync(_storages.WithNames().Actions());

        Assert.Equal(0, await RunAsync(door, "list"));

        string shown = _runner.Out.ToString();
        Assert.Contains("3 disks (1 failed, 1 unreachable)", shown);
        Assert.Matches(@"1 +│ h1:/mnt/a +│ in +│ normal .*│ /dev/sdb ZL2A", shown);
        Assert.Matches(@"2 +│ h1:/mnt/\[b\] +│ in +│ failed .*│ ZL2B", shown);
        Assert.Matches(@"3 +│ h2:/mnt/a +│ in +│ healing, unreachable", shown);
        Assert.Contains("! h1:/mnt/[b] has failed: it hangs", shown);
    }

    [Fact]
    public async Task Names_should_become_ids_and_a_doubtful_one_should_change_nothing()
    {
        await using RealDoor door = await RealDoor.StartAsync(_storages.WithNames().Actions());

        Assert.Equal(0, await RunAsync(door, "drain", "--id", "h2:/mnt/a", "7", "/mnt/[b]"));
        Assert.Equal(0, await RunAsync(door, "replace", "h1:/mnt/a", "--by", "h2:/mnt/a"));
        Assert.Equal(2, await RunAsync(door, "drain", "--id", "2", "/mnt/a"));

        Assert.Equal(["list", "drain 3,7,2", "list", "replace 1 by 3", "list"], _storages.Calls);
        Assert.Contains("'/mnt/a' is ambiguous; choose from h1:/mnt/a (disk 1), h2:/mnt/a (disk 3)", _runner.Error.ToString());
    }

    [Fact]
    public async Task Name_should_be_refused_if_the_node_is_too_old_for_names()
    {
        await using RealDoor door = await RealDoor.StartAsync(_storages.Actions());

        Assert.Equal(2, await RunAsync(door, "drain", "h1:/mnt/a"));

        Assert.Contains("too old to know the names of disks", _runner.Error.ToString());
    }

    private Task<int> RunAsync(RealDoor door, params string[] verb)
        => _runner.RunAsync(["admin", "storage", .. verb, "--endpoint", door.Address.ToString(), "--tls-ca", door.CaFile]);

    private sealed class FakeStorages
    {
        private StorageList _list = new()
        {
            Epoch = 3,
            Shards = 5,
            Storages =
            [
                new StorageEntry(1, 1, true, "normal", 1234, 1, "zone [a]", "h1"),
                new StorageEntry(5, 5, false, "draining", 7, 0, "", ""),
            ],
        };

        public List<string> Calls { get; } = [];

        public FakeStorages WithNames()
        {
            StorageEntry first = _list.Storages[0] with { Name = "h1:/mnt/a", Condition = "ok" };
            _list = _list with
            {
                Storages =
                [
                    first with { Device = "/dev/sdb", Serial = "ZL2A" },
                    first with { Id = 2, Name = "h1:/mnt/[b]", Condition = "failed", Failure = "it hangs", Serial = "ZL2B" },
                    first with { Id = 3, Name = "h2:/mnt/a", Condition = "unreachable", State = "healing" },
                    first with { Id = 4, InRing = false, State = "removed" },
                ],
            };
            return this;
        }

        public AdminAction[] Actions() =>
        [
            StorageActions.List.By(ListAsync),
            StorageActions.Add.By(AddAsync),
            StorageActions.Drain.By(DrainAsync),
            StorageActions.Remove.By(RemoveAsync),
            StorageActions.Replace.By(ReplaceAsync),
            StorageActions.Scrub.By(ScrubAsync),
        ];

        public Task<StorageList> ListAsync(CancellationToken cancel) => Note("list");

        public Task<StorageList> AddAsync(StorageIds ids, CancellationToken cancel) => Note("add " + string.Join(',', ids.Ids));

        public Task<StorageList> DrainAsync(StorageIds ids, CancellationToken cancel) => Note("drain " + string.Join(',', ids.Ids));

        public Task<StorageList> RemoveAsync(StorageIds ids, CancellationToken cancel) => ids.Ids.Contains(9u)
            ? throw new AdminException(AdminFault.Refused, "3 data rows still name storage id 9")
            : Note("remove " + string.Join(',', ids.Ids));

        public Task<StorageList> ReplaceAsync(StorageReplacement ids, CancellationToken cancel) => Note($"replace {ids.Old} by {ids.By}");

        public Task<ScrubStart> ScrubAsync(StorageIds ids, CancellationToken cancel)
        {
            Calls.Add("scrub " + string.Join(',', ids.Ids));
            return Task.FromResult(new ScrubStart([1, 2], [3]));
        }

        private Task<StorageList> Note(string call)
        {
            Calls.Add(call);
            return Task.FromResult(_list);
        }
    }
}
