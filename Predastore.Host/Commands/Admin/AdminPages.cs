using System.Text.Json;
using System.Text.Json.Nodes;
using Predastore.Http.Admin;

namespace Predastore.Host.Commands.Admin;

/// <summary>Follows the pages of an action that declares a <see cref="AdminContract.PagedList"/>.</summary>
internal static class AdminPages
{
    /// <summary>Returns the first page, with the list of all pages.</summary>
    public static async Task<TAnswer> CompleteAsync<TRequest, TAnswer>(
        this AdminContract<TRequest, TAnswer> action, TAnswer first, TRequest request, Func<TRequest, Task<TAnswer>> ask)
    {
        if (action.PagedList is not { } list)
            return first;
        JsonNode all = JsonSerializer.SerializeToNode(first, action.Answer)!;
        JsonNode next = JsonSerializer.SerializeToNode(request, action.Request)!;
        while (all["next"] is { } cursor)
        {
            next["after"] = cursor.DeepClone();
            JsonNode page = JsonSerializer.SerializeToNode(await ask(next.Deserialize(action.Request)!), action.Answer)!;
            foreach (JsonNode? item in page[list]!.AsArray())
                all[list]!.AsArray().Add(item?.DeepClone());
            all["next"] = page["next"]?.DeepClone();
        }

        return all.Deserialize(action.Answer)!;
    }
}
