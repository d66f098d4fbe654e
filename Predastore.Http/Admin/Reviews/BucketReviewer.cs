using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Exposure;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Settings;

namespace Predastore.Http.Admin.Reviews;

/// <summary>Goes through the callers of all accounts for those who can use a bucket. One instance makes one page.</summary>
internal sealed class BucketReviewer(Gate gate, TimeSpan pageTime)
{
    private const int RowsAtOnce = 20, CallersInPage = 200, VersionsScanned = 20_000;

    private static readonly IdentityType[] Kinds =
        [IdentityType.IdentityUser, IdentityType.IdentityGroup, IdentityType.IdentityRole, IdentityType.IdentityKey];

    private readonly List<CallerAccess> _callers = [];
    private BucketRow _bucket = null!;
    private BucketRules _rules = null!;
    private ObjectGrants _grants = null!;

    private IEnumerable<PrincipalName> NamedInPolicy
        => (_rules.Policy?.Statements ?? []).SelectMany(one => one.Principals?.Items ?? [], (_, item) => item.Name).Distinct();

    public async Task<BucketReview> ReviewAsync(BucketReviewRequest asked, CancellationToken cancel)
    {
        Place? after = asked.After is null ? null : Place.Parse(asked.After);
        _bucket = await AclScanner.BucketAsync(gate, asked.Bucket, cancel);
        _rules = gate.Rules.Of(_bucket);
        Account[] accounts = await AccountsAsync(cancel);
        _grants = new ObjectGrants(_bucket, _rules);
        ObjectAclScan? objects = _rules.HasNoLists
            ? null
            : (await new AclScanner(gate, VersionsScanned) { Visit = _grants.Add }.ScanAsync(_bucket, after: null, cancel)).SoFar;
        List<string> notes = after is null ? AddOutsiders(objects) : [];
        long began = gate.Time.GetTimestamp();
        foreach (Account account in accounts.Where(one => string.CompareOrdinal(one.Id, after?.Account) >= 0))
        {
            if (account.Id != after?.Account)
                Add("root", account.DisplayName, "", Caller(PolicyPrincipal.Root(account.Id), account));
            for (Place at = account.Id == after?.Account ? after : new(account.Id, 0, ""); at.Kind < Kinds.Length;)
            {
                at = await AddRowsAsync(account, at, cancel);
                if (_callers.Count >= CallersInPage || gate.Time.GetElapsedTime(began) >= pageTime)
                    return new(_bucket.Name, _bucket.Owner, _callers, notes, at.ToString());
            }
        }

        return new(_bucket.Name, _bucket.Owner, _callers, notes, Next: null);
    }

    private static string TrustOf(IdentityRow role) => "trusts " + string.Join("; ",
        from statement in PolicyPrincipals.TargetOf(role).Policy!.Statements
        where statement.Effect == PolicyEffect.Allow
        let conditions = string.Join(" and ", PublicGrants.Conditions(statement))
        select (statement.Principals is { Not: true } ? "all except " : "")
            + string.Join(", ", (statement.Principals?.Items ?? []).Select(item => item.Name.Text))
            + (conditions.Length > 0 ? $", if {conditions}" : ""));

    private async Task<Account[]> AccountsAsync(CancellationToken cancel)
    {
        await new AdminRows(gate, Feature.Identities, "identities").QueryAsync(new() { FindIdentities = new() }, cancel);
        List<IdentityRow> stored = await gate.Store
            .ListIdentitiesAsync(new ListIdentities { Kind = IdentityType.IdentityAccount }, cancel).ToListAsync(cancel);
        return [.. gate.Identities.File.Accounts.Concat(stored.Select(row => new Account(row.Id, row.Name, row.CanonicalId)))
            .DistinctBy(one => one.Id).OrderBy(one => one.Id, StringComparer.Ordinal)];
    }

    // Those without an account. Returns the notes.
    private List<string> AddOutsiders(ObjectAclScan? objects)
    {
        Add("anonymous", "anonymous", "", new(PolicyPrincipal.Anonymous, gate.Region));
        foreach (PrincipalName service in NamedInPolicy.Where(name => name.Kind == PrincipalNameKind.Service))
            Add("service", service.Text, "", new(PolicyPrincipal.Service(service.Text), gate.Region));
        List<string> notes = [];
        if (objects is not null && PublicAclSettings.IgnoredBy(gate, _bucket) is null)
        {
            notes.AddRange(Exposures.Describe(objects).Select(SafeText.Line));
            if (!objects.Complete)
                notes.Add($"'s3d admin public-access list --bucket {_bucket.Name}' reads more object ACLs.");
        }

        if (objects is { Complete: false } || !_grants.IsComplete)
            notes.Add("Not all object ACLs were considered, so further accounts may have access to single objects.");
        if (!_rules.HasNoLists)
            notes.Add(ReviewNotes.ObjectAcls);
        return [.. notes, ReviewNotes.Outside];
    }

    private async Task<Place> AddRowsAsync(Account account, Place at, CancellationToken cancel)
    {
        var list = new ListIdentities { Account = account.Id, Kind = Kinds[at.Kind], After = at.Name, Limit = RowsAtOnce };
        QueryResult page = await gate.Store.QueryAsync(new Query { ListIdentities = list }, cancel);

        // A local group is covered by its members. Those of the directory have no row before their first sign-in.
        IdentityRow[] wanted = [.. page.Identities.Where(row => row.Kind switch
        {
            IdentityType.IdentityGroup => row.Directory is { Revoked.Length: 0 },
            IdentityType.IdentityKey => !row.Document.IsEmpty || row.Owner == row.Account,
            _ => true,
        })];
        var find = new FindIdentities { WithReferences = true };
        find.Names.AddRange(wanted.Select(row => new IdentityName { Kind = row.Kind, Id = row.Id }));
        var rows = new PrincipalBuilder(wanted.Length == 0 ? [] : await gate.Store.FindIdentitiesAsync(find, cancel));
        foreach (IdentityRow row in wanted.Select(row => rows.Find(row.Kind, row.Id)).OfType<IdentityRow>())
        {
            if (row.Kind == IdentityType.IdentityKey)
                AddKey(row, await gate.Identities.ReadAsync(row.Id, cancel), rows);
            else
                AddHolder(row, account, rows);
        }

        return page.Truncated ? at with { Name = page.Identities[^1].Folded } : at with { Kind = at.Kind + 1, Name = "" };
    }

    private void AddKey(IdentityRow row, AccessKey? key, PrincipalBuilder rows)
    {
        if (key is null)
            return;
        var caller = new ReviewedCaller(key.Principal, gate.Region);
        IdentityRow? user = rows.Find(IdentityType.IdentityUser, row.Owner);
        string about = $"{(row.Document.IsEmpty ? "" : "restricted ")}key of {(user is null ? "the root" : $"user {user.Name}")}"
            + (row.Description.Length > 0 ? $": {row.Description}" : "");
        Add("key", row.Id, about, user is null ? caller : caller.WithGroupsOf(user, rows));
    }

    private void AddHolder(IdentityRow row, Account account, PrincipalBuilder rows)
    {
        if (row.Kind == IdentityType.IdentityUser)
        {
            string about = row.Directory is { Login.Length: > 0 } entry ? $"signs in as {entry.Login}" : "";
            Add("user", row.Name, about, Caller(rows.User(row), account).WithGroupsOf(row, rows));
        }
        else if (row.Kind == IdentityType.IdentityGroup)
        {
            var member = new IdentityRow { Id = "*", Account = row.Account, Path = row.Path, Name = "*", Groups = { row.Id } };
            ReviewedCaller caller = Caller(rows.User(member), account) with { IsAnyMember = true };
            Add("group", row.Name, "any member of the LDAP group", caller);
        }
        else
        {
            // No policy can name the session "*", so it stands for all that the bucket policy does not name.
            PolicyPrincipal any = rows.PlainSession(row, "*");
            Add("role", row.Name, TrustOf(row), Caller(any, account));
            foreach (string session in NamedInPolicy.Where(name => name.Text.StartsWith(any.Arn[..^1], StringComparison.Ordinal))
                .Select(name => name.Text[(any.Arn.Length - 1)..]))
                Add("role", $"{row.Name}/{session}", TrustOf(row), Caller(rows.PlainSession(row, session), account));
        }
    }

    private ReviewedCaller Caller(PolicyPrincipal principal, Account account)
        => new(principal with { CanonicalId = account.CanonicalId }, gate.Region);

    private void Add(string kind, string name, string about, ReviewedCaller caller)
    {
        var finder = new PermissionFinder(caller, _bucket, _rules) { OpenObjects = _grants.For(caller.Principal.Account) };
        if (finder.Find() is { } found)
            _callers.Add(new CallerAccess(kind, name, caller.Principal.Account, SafeText.Line(about), found));
    }

    /// <param name="Kind">An index of <see cref="Kinds"/>.</param>
    /// <param name="Name">The last folded name that was reviewed.</param>
    private sealed record Place(string Account, int Kind, string Name)
    {
        public static Place Parse(string text) => text.Split('/', 3) is [var account, [>= '0' and <= '9' and var kind], var name]
            ? new(account, kind - '0', name)
            : throw new AdminException(AdminFault.Invalid, "Set after to the unchanged value of next from the previous page.");

        public override string ToString() => $"{Account}/{Kind}/{Name}";
    }
}
