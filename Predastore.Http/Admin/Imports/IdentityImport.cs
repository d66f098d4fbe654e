using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Ldap;
using Predastore.Http.Admin.Users;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Admin.Imports;

/// <summary>Takes over policies, groups, users and keys. One command of the metadata group holds all of a request, or as much of it as fits.</summary>
internal sealed class IdentityImport(IamApi api, IamCaller caller, bool dryRun, bool replace)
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
            return await ConfirmAsync(results, ldap, cancel);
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
            call.Require($"{items.Count} entries, {items[0].Name} to {items[^1].Name}");
            results = await new ImportAttempt(call, dryRun, replace, ldap).RunAsync(items);
            return call.Change?.CalculateSize() > ChangeBytesMax ? throw new TooLargeException() : [];
        }
    }

    // Without this, the keys of directory users would not work until the next sync.
    private async Task<IReadOnlyList<ImportResult>> ConfirmAsync(
        IReadOnlyList<ImportResult> results, IdentityRow? ldap, CancellationToken cancel)
    {
        string[] names = [.. results.Where(IsDirectoryUser).Select(result => result.Name)];
        if (names.Length == 0 || dryRun)
            return results;
        var reader = new IamCall(api.Gate, caller, "ImportIdentities", NoParameters, cancel);
        string? error = ldap is null
            ? LdapProvider.NotConfigured
            : (await new LdapSync(api.Gate) { Only = await reader.PeekAsync(IdentityType.IdentityUser, names) }
                .RunAsync(ldap, cancel)).Error;
        Dictionary<string, string> revoked = (await reader.PeekAsync(IdentityType.IdentityUser, names))
            .ToDictionary(user => user.Folded, user => user.Directory.Revoked);
        return [.. results.Select(one => IsDirectoryUser(one) && revoked.GetValueOrDefault(Arns.Fold(one.Name)) is [_, ..] why
            ? one with { Note = $"The user has no access: {why}. {error}".TrimEnd() }
            : one)];

        static bool IsDirectoryUser(ImportResult result) => result.Kind == "user" && DirectoryNames.IsName(result.Name);
    }

    private sealed class TooLargeException : Exception;
}
