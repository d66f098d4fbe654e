using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Ldap;
using Predastore.Http.Admin.Users;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Admin.Imports;

/// <summary>Takes over policies, groups, users and keys. One command of the metadata group holds all of a request, or as much of it as fits.</summary>
internal sealed class IdentityImport(
    IamApi api, IamCaller caller, bool dryRun, bool replace, bool restoresRemoved, ImportOrigin? origin)
{
    /// <summary>The metadata group takes commands of 256 KiB.</summary>
    private const int ChangeBytesMax = 200 << 10;

    private static readonly Dictionary<string, string> NoParameters = [];

    /// <summary>Takes items over, and says what became of each.</summary>
    /// <exception cref="IamError">None was taken over.</exception>
    public async Task<IReadOnlyList<ImportResult>> RunAsync(IReadOnlyList<ImportedItem> items, CancellationToken cancel)
    {
        if (items.Count == 0)
            return [];
        IReadOnlyList<ImportResult> results = [];
        IdentityRow? ldap = await LdapProvider.FindAsync(api.Gate.Store, cancel);
        try
        {
            await api.RunAsync(caller, "ImportIdentities", NoParameters, Attempt, cancel);
            return await ConfirmAsync(items, results, ldap, cancel);
        }
        catch (TooLargeException) when (items.Count == 1)
        {
            return [ImportResult.Of(items[0], ImportOutcome.Lost,
                $"Together with its existing settings it exceeds {ChangeBytesMax:N0} bytes.")];
        }
        catch (TooLargeException)
        {
            int half = items.Count / 2;
            return [.. await RunAsync([.. items.Take(half)], cancel), .. await RunAsync([.. items.Skip(half)], cancel)];
        }

        async Task<object?[]> Attempt(IamCall call)
        {
            call.IsImport = true;
            call.Require($"{items.Count} entries, {items[0].Name} to {items[^1].Name}");
            results = await new ImportAttempt(call, dryRun, replace, restoresRemoved, ldap, origin).RunAsync(items);
            return call.Change?.CalculateSize() > ChangeBytesMax ? throw new TooLargeException() : [];
        }
    }

    // Without this, the keys of directory users would not work until the next sync.
    private async Task<IReadOnlyList<ImportResult>> ConfirmAsync(
        IReadOnlyList<ImportedItem> items, IReadOnlyList<ImportResult> results, IdentityRow? ldap, CancellationToken cancel)
    {
        string[] names = [.. results.Where(IsDirectoryUser).Select(result => result.Name)];
        if (names.Length == 0 || dryRun)
            return results;
        var reader = new IamCall(api.Gate, caller, "ImportIdentities", NoParameters, cancel);
        string? error = ldap is null
            ? LdapProvider.NotConfigured
            : (await new LdapSync(api.Gate) { Only = await reader.PeekAsync(IdentityType.IdentityUser, names) }
                .RunAsync(ldap, cancel)).Error;
        Dictionary<string, DirectoryEntry> entries = (await reader.PeekAsync(IdentityType.IdentityUser, names))
            .ToDictionary(user => user.Folded, user => user.Directory);
        return [.. results.Zip(
            items, (one, item) => IsDirectoryUser(one) ? one with { Note = NoteOf((ImportedUser)item) } : one)];

        string? NoteOf(ImportedUser user) => entries.GetValueOrDefault(Arns.Fold(user.Name)) switch
        {
            { Revoked: [_, ..] why } => $"The user has no access: {why}. {error}".TrimEnd(),
            { Login: var login } when login != (user.Login ?? login)
                => $"Policies saw the login name {user.Login} in MinIO, and now see {login}, as the directory spells it. "
                    + "Check prefixes and conditions with that name.",
            _ => null,
        };

        static bool IsDirectoryUser(ImportResult result) => result.Kind == "user" && DirectoryNames.IsName(result.Name);
    }

    private sealed class TooLargeException : Exception;
}
