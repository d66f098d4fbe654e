using System.Text.Json.Nodes;
using Predastore.Http.Admin.Users;

namespace Predastore.Host.Commands.Admin.Identities;

/// <summary>The IAM API returns a list in pages. A command prints all of them, as one response that is not truncated.</summary>
internal static class IdentityPages
{
    private const string Truncated = "IsTruncated", Marker = "Marker", PageItemsMax = "1000";

    /// <summary>Sends a call, follows its markers, and appends the lists of each further page to those of the first.</summary>
    public static async Task<IdentityAnswer> ReadAllAsync(Func<IdentityCall, Task<IdentityAnswer>> send, IdentityCall call)
    {
        JsonObject all = (await send(call)).Result;
        for (JsonObject page = all; page[Truncated]?.ToString() == "true" && page[Marker]?.ToString() is { } marker;)
        {
            var parameters = new Dictionary<string, string>(call.Parameters) { [Marker] = marker, ["MaxItems"] = PageItemsMax };
            page = (await send(call with { Parameters = parameters })).Result;
            foreach ((string name, JsonNode? value) in page)
            {
                if (value is not JsonArray items || all[name] is not JsonArray list)
                    continue;
                foreach (JsonNode? item in items)
                    list.Add(item?.DeepClone());
            }

            all[Truncated] = page[Truncated]?.DeepClone();
            all.Remove(Marker);
        }

        return new IdentityAnswer(all);
    }
}
