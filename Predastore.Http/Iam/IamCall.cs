using System.Globalization;
using System.Security.Cryptography;
using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;
using Predastore.Actors.Tracing;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;
using Predastore.Http.Requests;

namespace Predastore.Http.Iam;

/// <summary>
/// One try of one call: it reads rows of one account, says what is to change, and is tried again if the account has changed meanwhile. An action
/// must ask <see cref="Require(string)"/> before it answers, unless <see cref="IamCaller.IsAuthorized"/>.
/// </summary>
internal sealed class IamCall(Gate gate, IamCaller caller, string action, IReadOnlyDictionary<string, string> parameters, CancellationToken cancel)
{
    private const int PathMax = 512;

    /// <summary>A row can have 100 KB: more of them at once would be a large answer.</summary>
    private const int NamesAtOnce = 50;

    private const string UniqueCharacters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

    private readonly ChangeIdentities _change = new() { Account = caller.Account };
    private readonly HashSet<string> _implicit = [];
    private ulong? _readAt;
    private uint? _levelOfSites;

    public Gate Gate => gate;

    public IamCaller Caller => caller;

    public string Account => caller.Account;

    public string Action => action;

    public CancellationToken Cancel => cancel;

    public long NowMs => gate.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>True once the caller's rights were asked for.</summary>
    public bool IsDecided { get; private set; } = caller.IsAuthorized;

    /// <summary>What the audit calls the thing that is changed. By default it is the first resource that was checked.</summary>
    public string Target { get; set; } = "";

    /// <summary>The IDs of the keys in this call that the store has not generated.</summary>
    public HashSet<string> ChosenKeyIds { get; } = [];

    /// <summary>The keys and users that the call disables or removes.</summary>
    public List<IdentityRow> Revoked { get; } = [];

    /// <summary>True if the action of the route allows all effects that no policy denies, as that of an import does.</summary>
    public bool RouteAllowsEffects { get; set; } = caller.CopiesPolicies;

    /// <summary>True if the account changed between two reads.</summary>
    public bool IsTorn { get; private set; }

    /// <summary>True if the limit of users does not apply: the revocations of the source would fail with the call.</summary>
    public bool IsImport { get; set; }

    /// <summary>The revision of the account that the call has read; null if it has read nothing.</summary>
    public ulong? ReadAt => _readAt;

    /// <summary>What the action changes; null for nothing.</summary>
    public ChangeIdentities? Change
    {
        get
        {
            if (_change.Puts.Count + _change.Deletes.Count == 0)
                return null;
            foreach (IdentityRow row in _change.Puts)
                DirectoryNames.RequireUnedited(row);
            _change.Expected = _readAt ?? 0;
            _change.Audit = caller.Name.Length == 0 ? null : new AuditRow
            {
                Account = Account, Who = caller.Name, From = caller.From, RequestId = caller.RequestId, Action = action,
                Target = IamAudit.TargetOf(Target, _change, this),
            };
            return _change;
        }
    }

    /// <summary>A parameter; null if it is absent or empty.</summary>
    public string? this[string name] => parameters.TryGetValue(name, out string? value) && value.Length > 0 ? value : null;

    /// <summary>True if the call has a parameter, also an empty one.</summary>
    public bool Has(string name) => parameters.ContainsKey(name);

    /// <summary>A parameter that is one of some words; null if it is absent.</summary>
    /// <exception cref="IamError">ValidationError.</exception>
    public string? OneOf(string name, params string[] words) => this[name] is { } word && !words.Contains(word)
        ? throw IamError.Invalid($"{name} must be one of: {string.Join(", ", words)}.")
        : this[name];

    /// <exception cref="IamError">ValidationError.</exception>
    public string Needed(string name) => this[name] ?? throw IamError.Invalid($"{action} needs the parameter {name}.");

    /// <summary>A name of a user, role, group or policy.</summary>
    /// <exception cref="IamError">ValidationError.</exception>
    public string NeededName(string parameter, int max = 64)
    {
        string name = Needed(parameter);
        return IsName(name, max)
            ? name
            : throw IamError.Invalid($"{parameter} must have 1 to {max} letters, digits or characters of _+=,.@-");
    }

    /// <summary>True for what a user, role, group or policy may be called.</summary>
    public static bool IsName(string name, int max) => name.Length > 0 && name.Length <= max && name.All(IsOfName);

    /// <summary>True for a character that names may have.</summary>
    public static bool IsOfName(char one) => char.IsAsciiLetterOrDigit(one) || "_+=,.@-".Contains(one, StringComparison.Ordinal);

    /// <exception cref="IamError">ValidationError.</exception>
    public string Path(string parameter = "Path") => this[parameter] switch
    {
        null => "/",
        { Length: <= PathMax } path when path[0] == '/' && path[^1] == '/' && path.All(one => one is > ' ' and < (char)127) => path,
        _ => throw IamError.Invalid($"{parameter} must begin and end with a slash, and have at most {PathMax} characters without spaces."),
    };

    /// <exception cref="IamError">ValidationError.</exception>
    public int Number(string parameter, int otherwise, int min, int max) => this[parameter] is not { } text ? otherwise
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number >= min && number <= max ? number
        : throw IamError.Invalid($"{parameter} must be a number from {min} to {max}.");

    /// <summary>Values of a list: <c>NAME.member.1</c> and so on.</summary>
    public IEnumerable<string> Members(string name)
    {
        for (int at = 1; parameters.TryGetValue($"{name}.member.{at}", out string? value); at++)
            yield return value;
    }

    /// <summary>The tags of a call.</summary>
    /// <exception cref="IamError">ValidationError, InvalidInput.</exception>
    public List<Pair> Tags()
    {
        var tags = new List<Pair>();
        for (int at = 1; parameters.TryGetValue($"Tags.member.{at}.Key", out string? key); at++)
            tags.Add(new Pair { Name = key, Value = parameters.GetValueOrDefault($"Tags.member.{at}.Value", "") });
        return IamText.Checked(tags);
    }

    /// <summary>
    /// Denies unless the caller may do this action to a resource. Tags for something new need the right to tag as well.
    /// </summary>
    /// <exception cref="IamError">AccessDenied.</exception>
    public void Require(string resource)
    {
        Require("iam:" + action, resource, new IamFacts(this));
        if (IamFacts.CreatesWithTags(action) && Has("Tags.member.1.Key"))
            Require("iam:Tag" + action["Create".Length..], resource, new IamFacts(this));
    }

    /// <summary>Denies unless the caller may do this action to an identity under that ARN.</summary>
    /// <param name="resource">The ARN.</param>
    /// <param name="row">The identity; null if there is none.</param>
    /// <exception cref="IamError">AccessDenied.</exception>
    public async Task RequireAsync(string resource, IdentityRow? row)
    {
        string? boundary = row is not null && IamFacts.NeedsBoundary(action)
            ? (await Boundaries.FindAsync(this, row)).ArnOf(row)
            : null;
        Require("iam:" + action, resource, new IamFacts(this, row, boundary));
    }

    /// <summary>Denies unless the policies allow a request.</summary>
    /// <exception cref="IamError">AccessDenied.</exception>
    public void Require(AccessRequest request, AccessTarget target)
    {
        Decision decision = Decide(request, target);
        if (decision.Policy == PrincipalBuilder.IamBar)
            throw IamError.Denied(
                "Credentials from GetSessionToken cannot call IAM. Sign with a long-term access key, or assume a role.");
        if (decision.IsAllowed)
            return;
        RequestTrace.Current?.Denial = decision.Explain(request);
        throw IamError.NotAuthorized(request.Principal, request.Action, request.Resource);
    }

    /// <summary>For an action that needs no right: denies if a policy denies it.</summary>
    /// <exception cref="IamError">AccessDenied.</exception>
    public void RequireNoDeny(string right, string resource, IRequestKeys keys)
    {
        var request = new AccessRequest(caller.Principal, right, resource, keys);
        if (Decide(request, new AccessTarget { Owner = Account }).Reason == DecisionReason.ExplicitDeny)
            throw IamError.NotAuthorized(caller.Principal, right, resource);
    }

    /// <summary>Refuses what older nodes would not heed.</summary>
    /// <param name="level">The feature level from which all nodes do.</param>
    /// <param name="what">The subject of a sentence.</param>
    /// <exception cref="IamError">NotImplemented.</exception>
    public void RequireLevel(uint level, string what)
    {
        if (gate.Store.FeatureLevel < level)
        {
            throw new IamError(
                "NotImplemented", 501,
                $"{what} needs feature level {level}. An administrator must finish the upgrade with 's3d admin upgrade finish'.");
        }
    }

    /// <summary>The feature level that both this site and its standby have.</summary>
    public async ValueTask<uint> LevelOfSitesAsync() => _levelOfSites ??= gate.Store.FeatureLevel < Feature.Administrators
        ? gate.Store.FeatureLevel
        : new SiteView(await gate.Store.QueryAsync(new Query { GetSite = new GetSite() }, cancel), NowMs).CommonLevel;

    /// <summary>As <see cref="RequireLevel"/>, from level 5. An older standby would stop receiving all settings.</summary>
    /// <exception cref="IamError">NotImplemented.</exception>
    public async Task RequireLevelOfSitesAsync(uint level, string what)
    {
        RequireLevel(level, what);
        if (await LevelOfSitesAsync() < level)
        {
            throw new IamError("NotImplemented", 501, $"{what} needs feature level {level} at both sites. Run "
                + "'s3d admin upgrade finish' at the other site, or 's3d admin site leave' if that site is lost.");
        }
    }

    /// <summary>The same call about the rows of another account, with a change of its own. "" is the list of accounts.</summary>
    public IamCall In(string account) => new(gate, caller with { Account = account }, action, parameters, cancel);

    /// <summary>What follows from this call by itself. It needs no permission, and continues if the client hangs up.</summary>
    public IamCall AsStore() => new(
        gate, IamCaller.OfStore(Account, caller.Name) with { From = caller.From, RequestId = caller.RequestId }, action,
        new Dictionary<string, string>(), CancellationToken.None);

    /// <summary>Marks a new row that only stores what is built in, so that it needs no permission.</summary>
    public void MarkImplicit(IdentityRow row) => _implicit.Add(row.Id);

    public bool IsImplicit(IdentityRow? row) => row is not null && _implicit.Contains(row.Id);

    /// <summary>An identity by name, if the caller may do this action to it.</summary>
    /// <exception cref="IamError">NoSuchEntity, AccessDenied.</exception>
    public async Task<IdentityRow> FindAsync(IdentityType kind, string name)
    {
        IdentityRow? row = await PeekAsync(kind, name);
        await RequireAsync(row is null ? Arns.Of(kind, Account, "/", name) : Arns.Of(row), row);
        return row ?? throw IamError.NoSuchEntity($"The {Arns.NameOf(kind)} {name}");
    }

    /// <summary>An identity by name; null if there is none. Nobody's rights are asked for.</summary>
    public async Task<IdentityRow?> PeekAsync(IdentityType kind, string name)
    {
        // The search for a login name reads all directory users, so only a root or an administrator may start it.
        if (caller.Principal.Kind == PrincipalKind.Root || DirectoryNames.HasDn(name))
            name = await DirectoryNames.ResolveAsync(gate.Store, Account, name, cancel);
        return (await PeekAsync(kind, [name])).SingleOrDefault();
    }

    /// <summary>Identities by name; those that do not exist are left out. Nobody's rights are asked for.</summary>
    public Task<List<IdentityRow>> PeekAsync(IdentityType kind, IEnumerable<string> names) => FindAsync(
        names.Select(Arns.Fold).Distinct().Select(name => new IdentityName { Kind = kind, Account = Account, Folded = name }));

    /// <summary>Identities by id; those that are gone are left out.</summary>
    public Task<List<IdentityRow>> FindAsync(IdentityType kind, IEnumerable<string> ids)
        => FindAsync(ids.Select(id => new IdentityName { Kind = kind, Id = id }));

    /// <summary>One page of the identities of a kind.</summary>
    public async Task<QueryResult> ListAsync(ListIdentities query)
    {
        query.Account = Account;
        return Heed(await gate.Store.QueryAsync(new Query { ListIdentities = query }, cancel));
    }

    /// <summary>All identities of a kind that refer to one.</summary>
    public async Task<List<IdentityRow>> ReferringAsync(IdentityType kind, string id, string prefix = "")
    {
        var found = new List<IdentityRow>();
        var query = new Query { ListIdentities = new ListIdentities { Kind = kind, RefersTo = id, Prefix = prefix } };
        await foreach (QueryResult page in query.PagesAsync(next => ListAsync(next.ListIdentities)))
            found.AddRange(page.Identities);
        return found;
    }

    /// <summary>Keys of a user, or of the root of an account.</summary>
    public Task<List<IdentityRow>> KeysOfAsync(string owner) => ReferringAsync(IdentityType.IdentityKey, owner, owner + "/");

    /// <summary>Writes a row, new or changed.</summary>
    public void Put(IdentityRow row)
    {
        row.Folded = row.Kind == IdentityType.IdentityKey ? $"{row.Owner}/{row.Id}" : Arns.Fold(row.Name);
        row.Directory?.HadPolicies |= row.Policies.Count > 0;
        if (!_change.Puts.Any(known => ReferenceEquals(known, row)))
            _change.Puts.Add(row);
    }

    /// <summary>Deletes a row.</summary>
    public void Delete(IdentityRow row)
    {
        _change.Deletes.Add(new IdentityName { Kind = row.Kind, Id = row.Id });
        if (row.Kind is IdentityType.IdentityKey or IdentityType.IdentityUser)
            Revoked.Add(row);
    }

    /// <summary>A row for something new.</summary>
    public IdentityRow New(IdentityType kind, string name, string path = "/") => new()
    {
        Kind = kind, Id = NewId(PrefixOf(kind)), Account = Account, Name = name, Path = path, CreatedMs = NowMs,
    };

    /// <summary>An id that nothing else has or had.</summary>
    public static string NewId(string prefix) => prefix + RandomNumberGenerator.GetString(UniqueCharacters, prefix.StartsWith("AKIA", StringComparison.Ordinal) ? 16 : 17);

    private static string PrefixOf(IdentityType kind) => kind switch
    {
        IdentityType.IdentityUser => "AIDA",
        IdentityType.IdentityGroup => "AGPA",
        IdentityType.IdentityRole => "AROA",
        IdentityType.IdentityPolicy => "ANPA",
        IdentityType.IdentityProvider => "AOID",
        _ => "",
    };

    private void Require(string right, string resource, IamFacts facts)
        => Require(new AccessRequest(caller.Principal, right, resource, facts), new AccessTarget { Owner = Account });

    private Decision Decide(AccessRequest request, AccessTarget target)
    {
        IsDecided = true;
        if (Target.Length == 0)
            Target = request.Resource;
        return PolicyEngine.Decide(request, target);
    }

    private async Task<List<IdentityRow>> FindAsync(IEnumerable<IdentityName> names)
    {
        List<IdentityRow> rows = [];
        foreach (IdentityName[] some in names.Chunk(NamesAtOnce))
        {
            var query = new FindIdentities { Account = Account, Names = { some } };
            QueryResult found = Heed(await gate.Store.QueryAsync(new Query { FindIdentities = query }, cancel));
            rows.AddRange(found.Identities.Where(row => row.Id.Length > 0));
        }

        return rows;
    }

    private QueryResult Heed(QueryResult result)
    {
        IsTorn |= _readAt is { } before && before != result.IdentitiesChanged;
        _readAt ??= result.IdentitiesChanged;
        return result;
    }
}
