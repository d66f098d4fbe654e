using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Imports;
using Predastore.Http.Admin.Users;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.Minio;
using Predastore.Http.PolicyRows;
using Predastore.Http.Requests;

namespace Predastore.Http.Migration;

/// <summary>
/// Brings the identities that a migration has imported up to date with its source. An export shows a removal only as an absence,
/// so this starts from the rows of the account. Invariant: afterwards each identity that the source may have supplied has all
/// its changes, or has a result that <see cref="ImportResult.IsDisputed"/>. For one run.
/// </summary>
internal sealed class IdentityFollower(Gate gate, string account, ImportOrigin origin, AdminCaller admin)
{
    private const string Action = "ImportIdentities";
    private const int RemovalsAtOnce = 50;

    private static readonly Dictionary<string, string> NoParameters = [];

    // Each kind comes before those that it refers to.
    private static readonly IdentityType[] Kinds =
        [IdentityType.IdentityKey, IdentityType.IdentityUser, IdentityType.IdentityGroup, IdentityType.IdentityPolicy];

    // Files without which an absence means nothing.
    private static readonly string[] NeededFiles =
        ["policies.json", "users.json", "groups.json", "svcaccts.json", "user_mappings.json", "group_mappings.json"];

    private readonly IamCaller _caller = IdentityAdmin.CallerOf(admin, account) with { CopiesPolicies = true };
    private Dictionary<(IdentityType, string), (IdentityRow Row, IdentityRow? Record)>? _local;

    /// <summary>True to overwrite what differs, whoever has changed it.</summary>
    public bool Replaces { get; init; }

    /// <summary>True to also import the local users and the keys that are new at the source.</summary>
    public bool AddsUsers { get; init; }

    /// <inheritdoc cref="IdentityAdmin.RestoresRemoved"/>
    public bool RestoresRemoved { get; init; }

    /// <summary>The identities that the source may have supplied, each with its import record.</summary>
    public async Task<List<(IdentityRow Row, IdentityRow Record)>> ImportedAsync(CancellationToken cancel)
    {
        if (_local is null)
        {
            var call = new IamCall(gate, _caller, Action, NoParameters, cancel);
            List<IdentityRow> rows = [];
            foreach (IdentityType kind in Kinds)
                rows.AddRange(await call.ReferringAsync(kind, ""));
            var records = new ImportRecords(call, origin);
            await records.LoadAsync(rows.Select(row => (row.Kind, row.Name)));
            _local = rows.ToDictionary(row => NameOf(row.Kind, row.Name), row => (row, records.Find(row.Kind, row.Name)));
        }

        return [.. _local.Values.Where(one => one.Record is not null && origin.MayHaveSupplied(one.Record))
            .Select(one => (one.Row, one.Record!))];
    }

    /// <summary>Returns a result for each identity of the source, and for each one that it no longer has.</summary>
    /// <param name="source">Its export.</param>
    /// <param name="exportWithRoot">Exports it again, with the name of its root user.</param>
    /// <param name="cancel">Cancels the changes.</param>
    /// <exception cref="MinioArchiveException">The export cannot be compared, and nothing was changed.</exception>
    public async Task<List<ImportResult>> RunAsync(
        MinioImport source, Func<string, Task<MinioImport>>? exportWithRoot, CancellationToken cancel)
    {
        List<(IdentityRow Row, IdentityRow Record)> imported = await ImportedAsync(cancel);
        if (imported.Count > 0 && source.Losses.FirstOrDefault(IsNeededFile) is { } missing)
            throw new MinioArchiveException($"The export of MinIO lacks the file {missing.Name}.");
        List<ImportedItem> items = [.. source.Items.Where(item => item is not ImportedBucket)];
        HashSet<(IdentityType, string)> present = [.. items.Select(NameOf)];
        if (exportWithRoot is not null && RootOf(source, cancel) is { } root)
            items.AddRange((await exportWithRoot(root)).Items.Where(item => Exists(item) && present.Add(NameOf(item))));
        imported.RemoveAll(one => present.Contains(NameOf(one.Row.Kind, one.Row.Name)));

        // Only a cutover has to settle what may have come from another store.
        imported.RemoveAll(one => AddsUsers && !origin.Owns(one.Record));

        // A DN that has lost its last policy is missing from the export, and keeps its row.
        items.AddRange(imported.Select(one => one.Row).Where(row => row is { Directory: not null, Policies.Count: > 0 })
            .Select(ImportedItem (row) => row.Kind == IdentityType.IdentityUser
                ? new ImportedUser { Name = row.Name }
                : new ImportedGroup { Name = row.Name }));

        // A new policy, group or mapping can deny something.
        items.RemoveAll(item
            => !AddsUsers && !Exists(item) && item is (ImportedKey or ImportedUser) && !DirectoryNames.IsName(item.Name));
        List<ImportResult> results = await new IdentityAdmin(gate, account) { Origin = origin, RestoresRemoved = RestoresRemoved }
            .ImportAllAsync(new ImportRequest { Replace = Replaces, Items = items }, admin, cancel);
        results = [.. results.Zip(items, (result, item) => result.Outcome == ImportOutcome.Lost && GrantsAccess(item)
            ? result with { IsDisputed = true }
            : result)];
        foreach ((ImportResult result, ImportedItem item) in results.Zip(items).ToList())
        {
            if (result.Outcome == ImportOutcome.Replaced
                && item is ImportedKey { Inactive: true, MinioName: null, User: { } user }
                && _local!.GetValueOrDefault(NameOf(item)).Row is { Inactive: false })
                results.AddRange(await DisableAsync(user, cancel));
        }

        foreach ((IdentityRow Row, IdentityRow Record)[] some in imported.Where(one => one.Row.Directory is null)
            .GroupBy(one => one.Row.Kind).OrderBy(kind => Array.IndexOf(Kinds, kind.Key))
            .SelectMany(kind => kind.Chunk(RemovalsAtOnce)))
            results.AddRange(await RemoveAsync(some, cancel));
        return results;
    }

    private static bool IsNeededFile(ImportResult loss) => loss.Kind == "file" && NeededFiles.Contains(loss.Name);

    private static (IdentityType, string) NameOf(ImportedItem item) => NameOf(ImportRecords.KindOf(item), item.Name);

    private static (IdentityType, string) NameOf(IdentityType kind, string name)
        => (kind, kind == IdentityType.IdentityKey ? name : Arns.Fold(name));

    private static ImportResult ResultOf(IdentityRow row, ImportOutcome outcome, string reason)
        => new(row.Kind == IdentityType.IdentityKey ? "key" : Arns.NameOf(row.Kind), row.Name, outcome, reason);

    // A revocation also covers what its keys and users have created.
    private static List<ImportResult> WithRemarks(List<ImportResult> results, object?[] content)
    {
        int first = results.FindIndex(result => result.Outcome == ImportOutcome.Replaced);
        if (first >= 0 && string.Join(' ', Revocation.RemarksOf(content)) is { Length: > 0 } remarks)
            results[first] = results[first] with { Reason = $"{results[first].Reason} {remarks}" };
        return results;
    }

    private bool Exists(ImportedItem item) => _local!.ContainsKey(NameOf(item));

    private bool GrantsAccess(ImportedItem item) => _local!.GetValueOrDefault(NameOf(item)).Row
        is { Inactive: false } and not { Directory: not null, Policies.Count: 0 };

    // The export does not name MinIO's root user. It is the parent of a key that this account already has as a root key.
    private string? RootOf(MinioImport source, CancellationToken cancel)
    {
        var call = new IamCall(gate, _caller, Action, NoParameters, cancel);
        return source.KeysWithoutUser.Find(key
            => _local!.GetValueOrDefault((IdentityType.IdentityKey, key.Id)) is ({ } row, not null)
                && row.Owner == account && GivenUsers.HasSecret(call, row, key.Secret)).Parent;
    }

    // MinIO's status of a user is that of the key with their name. Here the user may have keys that the source does not know.
    private async Task<List<ImportResult>> DisableAsync(string name, CancellationToken cancel)
    {
        List<ImportResult> results = [];
        object?[] content = await new IamApi(gate).RunAsync(_caller, Action, NoParameters, AttemptAsync, cancel);
        return WithRemarks(results, content);

        async Task<object?[]> AttemptAsync(IamCall call)
        {
            call.Require($"user {name}, disabled");
            results.Clear();
            if (await call.PeekAsync(IdentityType.IdentityUser, [name]) is [var user]
                && (await call.KeysOfAsync(user.Id)).Exists(key => !key.Inactive))
            {
                await UserStatus.SetAsync(call, user, isDisabled: true);
                results.Add(ResultOf(user, ImportOutcome.Replaced, "It was disabled with all its keys, as at the source."));
            }

            return [];
        }
    }

    private async Task<List<ImportResult>> RemoveAsync((IdentityRow Row, IdentityRow Record)[] gone, CancellationToken cancel)
    {
        List<ImportResult> results = [];
        try
        {
            return WithRemarks(results, await new IamApi(gate).RunAsync(_caller, Action, NoParameters, AttemptAsync, cancel));
        }
        catch (IamError error) when (error.Status < 500)
        {
            return [.. gone.Select(one => ResultOf(one.Row, ImportOutcome.Lost, $"The source no longer has it. {error.Message}")
                with { IsDisputed = true })];
        }

        async Task<object?[]> AttemptAsync(IamCall call)
        {
            call.Require($"{gone.Length} entries that the source no longer has, {gone[0].Row.Name} to {gone[^1].Row.Name}");
            results.Clear();
            foreach (IdentityRow row in await call.FindAsync(gone[0].Row.Kind, gone.Select(one => one.Row.Id)))
                results.Add(await RemoveAsync(call, row, gone.First(one => one.Row.Id == row.Id).Record));
            return [];
        }
    }

    private async Task<ImportResult> RemoveAsync(IamCall call, IdentityRow row, IdentityRow record)
    {
        if (!origin.Owns(record))
        {
            return ResultOf(row, ImportOutcome.Differs, "The source does not have it, but it may have come from another store.")
                with
            { IsDisputed = !row.Inactive };
        }

        // The source's users have just lost it, so those that are left got it from an administrator of this store.
        if (row.Kind is IdentityType.IdentityGroup or IdentityType.IdentityPolicy
            && await PolicyActions.UsersAsync(call, row.Id) is [var holder, ..])
            return ResultOf(row, ImportOutcome.Differs, $"The source no longer has it, but {holder.Name} has it in this store.");
        if (row.Kind == IdentityType.IdentityUser)
            await GivenUsers.RemoveAsync(call, row);
        else
            call.Delete(row);

        // If the source gets it again, it is new.
        call.Delete(record);
        return ResultOf(row, ImportOutcome.Replaced, "It was removed, because the source no longer has it.");
    }
}
