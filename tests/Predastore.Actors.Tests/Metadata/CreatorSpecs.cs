using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Metadata;

public sealed class CreatorSpecs : BenchSpecs
{
    /// <summary>With <c>GOLDEN_LOGS</c> it writes their golden log.</summary>
    [Fact]
    public void Rows_should_take_creators_only_from_their_level()
    {
        string link = ReplicationKeyRow.IdPrefix + new string('A', 20);
        const string Ann = "AIDAANN/ann-key";
        var key = new IdentityRow
        {
            Kind = IdentityType.IdentityKey,
            Id = "key",
            Folded = "key",
            Creators = { Ann },
            Inactive = true,
            DisabledWith = Ann,
        };
        Command[] commands =
        [
            new() { ChangeIdentities = new() { Account = "1", Puts = { key } } },
            new() { PutRemote = new() { Name = "far", Creators = { Ann } } },
            new() { PutLinkKey = new() { Id = link, Name = "near", Creators = { Ann } } },
        ];
        for (uint level = 2; level <= Feature.Creators; level++)
        {
            if (level == Feature.Creators)
                Assert.All(commands, command => Assert.Equal(ResultCode.ResultUnsupported, Propose(command)));
            _bench.Must(new() { RaiseLevel = new() { Level = level, Origin = 7 } });
        }

        Assert.All(commands, command => Assert.Equal(ResultCode.ResultOk, Propose(command)));

        var find = new FindIdentities { Names = { new IdentityName { Kind = key.Kind, Id = key.Id } } };
        Assert.Equal([Ann], _bench.Ask(new Query { FindIdentities = find }).Identities[0].Creators);
        Assert.Equal([Ann], _bench.Ask(new Query { ListMoves = new() }).Moves.Remotes[0].Creators);
        Assert.Equal([Ann], _bench.Ask(new Query { ListLinkKeys = new() }).Links.Keys[0].Creators);
        _bench.WriteGoldenLog("creators");

        ResultCode Propose(Command command)
            => _bench.Execute(new Command(command) { FeatureLevel = CommandLevel.Of(command) }).Code;
    }
}
