# The program completes its own command line, which it reads from COMP_LINE.
function __complete_drover
    set -lx COMP_LINE (commandline -cp)
    test -z (commandline -ct)
    and set COMP_LINE "$COMP_LINE "
    drover
end
complete -f -c drover -a "(__complete_drover)"
