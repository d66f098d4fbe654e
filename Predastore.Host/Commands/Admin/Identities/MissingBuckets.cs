using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Quotas;
using Predastore.Http.Admin.Users;

namespace Predastore.Host.Commands.Admin.Identities;

/// <summary>
/// Warns if a flag like <c>--may-read</c> names a missing bucket. It is no error, because a script may create the
/// bucket later.
/// </summary>
internal static class MissingBuckets
{
    public static async Task WarnAsync(CommandContext context, StatusTarget target, IdentityCall call, CancellationToken cancel)
    {
        IEnumerable<string> buckets = call.Parameters
            .Where(parameter => parameter.Key.Split('.')[0] is "MayRead" or "MayWrite" or "MayRestore")
            .Select(parameter => parameter.Value.Split('/')[0]).Distinct();
        foreach (string bucket in buckets)
        {
            try
            {
                await new AdminClient(context.Time).RunAsync(
                    target, QuotaActions.Usage, new UsageRequest(bucket), AdminClient.ActionTimeout, cancel);
            }
            catch (StartupException error) when (error.Message.StartsWith("There is no bucket", StringComparison.Ordinal))
            {
                context.Error.WriteLine($"s3d: warning: bucket {bucket} does not exist; run 's3d bucket create {bucket}'");
            }
            catch (StartupException)
            {
                // The change has succeeded, so a failed check must not fail the command.
                return;
            }
        }
    }
}
