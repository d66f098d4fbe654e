using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Tests.Metadata;

public sealed class ChangeIdentitiesSpecs : BenchSpecs
{
    private const string Account = "111111111111";

    public ChangeIdentitiesSpecs()
        => _bench.Execute(new Command { FeatureLevel = 2, RaiseLevel = new RaiseLevel { Level = 2, Version = "9.9.9" } });

    [Fact]
    public void Change_should_be_refused_if_the_account_has_changed_since_it_was_read()
    {
        ulong first = Done(0, User("AIDA1", "ann"));
        Assert.Equal(ResultCode.ResultConflict, Change(0, [User("AIDA2", "bob")]).Code);
        Assert.Equal([true, false], Find(Name("ann"), Name("bob")).Select(row => row.Id.Length > 0));
        ulong second = Done(first, User("AIDA2", "bob"));
        QueryResult found = _bench.Ask(new Query { FindIdentities = new FindIdentities { Account = Account } });
        Assert.Equal((second, second), (found.IdentitiesChanged, found.IdentityIndex));

        // Another account changes by itself.
        Assert.Equal(ResultCode.ResultOk, _bench.Execute(new Command { ChangeIdentities = new ChangeIdentities { Account = "222222222222" } }).Code);
        Assert.Equal(second, _bench.Ask(new Query { FindIdentities = new FindIdentities { Account = Account } }).IdentitiesChanged);
    }

    [Fact]
    public void Names_and_ids_should_belong_to_one_identity()
    {
        ulong at = Done(0, User("AIDA1", "ann"), User("AIDA2", "bob"));
        Assert.Equal((ResultCode.ResultTaken, "Ann"), Code(Change(at, [User("AIDA3", "Ann")])));
        Assert.Equal((ResultCode.ResultTaken, "AIDA1"), Code(_bench.Execute(
            new Command { ChangeIdentities = new ChangeIdentities { Account = "222222222222", Puts = { User("AIDA1", "x") } } })));

        // A user who leaves gives his name away, and two may swap theirs.
        at = Change(at, [User("AIDA3", "ann")], "AIDA1").Index;
        Done(at, User("AIDA3", "bob"), User("AIDA2", "ann"));
        Assert.Equal(["AIDA2", "AIDA3"], Find(Name("ann"), Name("bob")).Select(row => row.Id));
    }

    [Fact]
    public void Key_should_be_found_with_all_that_decides_about_it()
    {
        IdentityRow user = User("AIDA1", "ann");
        user.Groups.Add("AGPA1");
        user.Boundary = "ANPA2";
        IdentityRow group = new() { Kind = IdentityType.IdentityGroup, Id = "AGPA1", Name = "g", Folded = "g", Policies = { "ANPA1", "arn:aws:iam::aws:policy/ReadOnly" } };
        Done(0, user, group, Policy("ANPA1"), Policy("ANPA2"), Policy("ANPA3"),
            new IdentityRow { Kind = IdentityType.IdentityKey, Id = "AKIA1", Owner = "AIDA1", Folded = "AIDA1/AKIA1" });
        var query = new FindIdentities { WithReferences = true, Names = { new IdentityName { Kind = IdentityType.IdentityKey, Id = "AKIA1" } } };
        Assert.Equal(["AKIA1", "AIDA1", "ANPA2", "AGPA1", "ANPA1"], _bench.Ask(new Query { FindIdentities = query }).Identities.Select(row => row.Id));
        Assert.Equal(["AIDA1"], List(IdentityType.IdentityUser, refersTo: "AGPA1"));
        Assert.Empty(List(IdentityType.IdentityUser, refersTo: "ANPA1"));
        Assert.Equal(["AKIA1"], List(IdentityType.IdentityKey, prefix: "AIDA1/"));
    }

    [Fact]
    public void List_should_go_on_where_a_page_ended()
    {
        string[] names = [.. Enumerable.Range(0, 25).Select(i => $"u{i:d2}")];
        Done(0, [.. names.Select(name => User("AIDA" + name, name))]);
        var found = new List<string>();
        QueryResult page;
        do
        {
            page = _bench.Ask(new Query { ListIdentities = new ListIdentities { Account = Account, Kind = IdentityType.IdentityUser, Limit = 10, After = found.LastOrDefault("") } });
            found.AddRange(page.Identities.Select(row => row.Name));
        }
        while (page.Truncated);
        Assert.Equal(names, found);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void Audit_should_keep_the_newest_rows()
    {
        int written = (int)KeySchema.AuditRowsMax + 5;
        for (int i = 1; i <= written; i++)
            _bench.Execute(new Command { ChangeIdentities = new ChangeIdentities { Account = $"{i:d12}", Audit = new AuditRow { Action = $"a{i}" } } });
        Assert.Equal([$"a{written}", $"a{written - 1}"], Audit(0, 2).Select(row => row.Action));
        Assert.Equal(["a7", "a6"], Audit(8, 10).Select(row => row.Action));
    }

    private static (ResultCode, string) Code(CommandResult result) => (result.Code, result.Message);

    private static IdentityRow User(string id, string name)
        => new() { Kind = IdentityType.IdentityUser, Id = id, Name = name, Folded = name.ToLowerInvariant() };

    private static IdentityRow Policy(string id) => new() { Kind = IdentityType.IdentityPolicy, Id = id, Name = id, Folded = id };

    private static IdentityName Name(string name) => new() { Kind = IdentityType.IdentityUser, Account = Account, Folded = name };

    private CommandResult Change(ulong expected, IdentityRow[] puts, params string[] leaving) => _bench.Execute(new Command
    {
        ChangeIdentities = new ChangeIdentities
        {
            Account = Account, Expected = expected, Puts = { puts },
            Deletes = { leaving.Select(id => new IdentityName { Kind = IdentityType.IdentityUser, Id = id }) },
        },
    });

    private ulong Done(ulong expected, params IdentityRow[] puts)
    {
        CommandResult result = Change(expected, puts);
        Assert.Equal(ResultCode.ResultOk, result.Code);
        return result.Index;
    }

    private IEnumerable<IdentityRow> Find(params IdentityName[] names)
        => _bench.Ask(new Query { FindIdentities = new FindIdentities { Names = { names } } }).Identities;

    private IEnumerable<string> List(IdentityType kind, string refersTo = "", string prefix = "") => _bench
        .Ask(new Query { ListIdentities = new ListIdentities { Account = Account, Kind = kind, RefersTo = refersTo, Prefix = prefix } }).Identities.Select(row => row.Id);

    private IEnumerable<AuditRow> Audit(ulong before, uint limit)
        => _bench.Ask(new Query { ListAudit = new ListAudit { Before = before, Limit = limit } }).Audit;
}
