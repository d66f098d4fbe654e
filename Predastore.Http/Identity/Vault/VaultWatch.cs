using System.Net;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;

namespace Predastore.Http.Identity.Vault;

/// <summary>Renews the token of Vault when half of its time is over, and says when the token has ended or soon will.</summary>
internal sealed partial class VaultWatch(VaultClient vault, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PauseInTrouble = TimeSpan.FromSeconds(5);

    private volatile string? _trouble;
    private bool _hasLookedUp;

    /// <summary>What an operator must mend; null for nothing.</summary>
    public string? Trouble => _trouble ?? (vault.RefusesToken ? Refused : null);

    public Job Job => new("renewal of the token for Vault", JobEffects.None, PauseInTrouble, async round =>
    {
        round.Pause = await LookAsync().WaitAsync(round.Cancel);
        round.Fault = Trouble;
    })
    { FirstPause = TimeSpan.Zero };

    private string Refused => vault.Unavailable(vault.TokenRefusal).Message;

    /// <summary>Looks once at the token, and renews it if that is due.</summary>
    /// <returns>The time until the next look.</returns>
    public async Task<TimeSpan> LookAsync()
    {
        (string? trouble, TimeSpan pause) = (null, PauseInTrouble);
        try
        {
            (trouble, pause) = await RenewAsync();
        }
        catch (Exception error)
        {
            // Nothing may end the looks: the token would expire.
            trouble = error is StoreException ? error.Message : vault.Unavailable(error.Message).Message;
        }

        if (trouble is not null && trouble != _trouble)
            LogTrouble(log, trouble);
        else if (trouble is null && _trouble is not null)
            LogMended(log);
        _trouble = trouble;
        return pause;
    }

    private async Task<(string? Trouble, TimeSpan Pause)> RenewAsync()
    {
        VaultAnswer token = await vault.LookUpAsync();

        // A token without the policy 'default' may be alive and still not look itself up. Then only calls for keys tell.
        if (token.Status == HttpStatusCode.Forbidden)
            return token.IsTokenInvalid || _hasLookedUp ? (Refused, PauseInTrouble) : (null, PauseMax);
        if (!token.IsGood || token.Find<long>("data", "ttl") is not { } leftSeconds)
            throw vault.Unavailable($"the token lookup returned {token}");
        _hasLookedUp = true;
        if ((token.Find<long>("data", "period") ?? token.Find<long>("data", "creation_ttl")) is not (> 0 and var wholeSeconds))
            return (null, PauseMax);
        if (leftSeconds <= wholeSeconds / 2 && token.Find<bool>("data", "renewable") == true)
            leftSeconds = (await vault.RenewAsync()).Find<long>("auth", "lease_duration") ?? leftSeconds;
        var pause = TimeSpan.FromSeconds(Math.Clamp(leftSeconds / 4.0, PauseMin.TotalSeconds, PauseMax.TotalSeconds));

        // An agent replaces a token before the last tenth of its time.
        return leftSeconds >= wholeSeconds / 10 ? (null, pause) : (
            $"The Vault token expires on {time.GetUtcNow().AddSeconds(leftSeconds):yyyy-MM-dd} and cannot be renewed; "
            + "write a new one to its file, preferably a periodic token", pause);
    }

    [LoggerMessage(1, LogLevel.Warning, "{Trouble}")]
    private static partial void LogTrouble(ILogger log, string trouble);

    [LoggerMessage(2, LogLevel.Information, "Vault is reachable again, and the token is valid")]
    private static partial void LogMended(ILogger log);
}
