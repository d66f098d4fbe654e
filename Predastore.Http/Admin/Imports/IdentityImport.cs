using Predastore.Http.Admin.Users;
using Predastore.Http.Iam;
using Predastore.Http.Identity;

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
        try
        {
            await api.RunAsync(caller, "ImportIdentities", NoParameters, Attempt, cancel);
            return results;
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
            results = await new ImportAttempt(call, dryRun, replace).RunAsync(items);
            return call.Change?.CalculateSize() > ChangeBytesMax ? throw new TooLargeException() : [];
        }
    }

    private sealed class TooLargeException : Exception;
}
