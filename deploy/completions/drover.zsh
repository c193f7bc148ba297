#compdef drover
# The program completes its own command line, which it reads from COMP_LINE.
local -a candidates
candidates=(${(f)"$(COMP_LINE="${words[1,CURRENT]}" drover)"})
compadd -a candidates
