namespace NannyOrleans.Ctl;

/// <summary>The same thing done to several things, one after the other.</summary>
internal static class Several
{
    /// <summary>
    /// Does it to each and says what was done. One that is refused is said on standard error and does not keep the others from theirs.
    /// </summary>
    /// <returns>The program's exit code.</returns>
    public static async Task<int> Do<T>(IReadOnlyCollection<T> all, Func<T, string> name, Func<T, Task<string>> act)
    {
        var done = 0;
        var wrong = 0;
        foreach (var one in all)
        {
            try
            {
                Console.WriteLine(Safe.Line(await act(one)));
                done++;
            }
            catch (CtlFailure failure)
            {
                if (failure.ExitCode is ExitCodes.Usage)
                {
                    wrong++;
                }

                await Console.Error.WriteLineAsync(Safe.Line($"{name(one)}: {failure.Message.ReplaceLineEndings(" ")}"));
            }
        }

        return wrong > 0 && wrong == all.Count ? ExitCodes.Usage : ExitCodes.Of(done, all.Count);
    }
}
